package docker

import (
	"context"
	"io"
	"strconv"

	"github.com/docker/docker/api/types/container"
	"github.com/docker/docker/client"

	"senkei/harness/record/nodelog"
	"senkei/internal/base/dockerapi"
)

// Docker keeps a container's log in a few files, and deletes the oldest when it begins one too many. It does not say when
// it has done so. But a log that has lost a file still fills all the others, so one that is smaller is whole.
const (
	logFileBytes     = 160e6
	logFiles         = 3
	wholeLogBytesMax = (logFiles - 1) * logFileBytes
)

// endlessLogBytes is a size that no log reaches. Without a size, Podman would take one from its configuration.
const endlessLogBytes int64 = 1e15

// logConfig selects a log driver from which a program's log can be read back. The daemon's default driver may not
// support that.
func logConfig() container.LogConfig {
	rotates, _ := daemonRotatesLogs()
	return container.LogConfig{Type: "json-file", Config: logOptions(rotates)}
}

// logOptions limits a log's size only if the daemon rotates its files. Podman ignores max-file, and empties its only file
// at max-size. A log of any length might then have lost lines, and nothing would show it.
func logOptions(rotates bool) map[string]string {
	if !rotates {
		return map[string]string{"max-size": strconv.FormatInt(endlessLogBytes, 10)}
	}
	return map[string]string{"max-size": strconv.Itoa(logFileBytes), "max-file": strconv.Itoa(logFiles)}
}

var daemonRotatesLogs = oncePerDaemon(probeLogRotation)

// probeLogRotation reports whether the daemon is known to keep several files of a log.
func probeLogRotation(ctx context.Context, cli *client.Client) bool {
	info, err := dockerapi.ReadInfo(ctx, cli)
	return err == nil && !info.IsPodman()
}

// droppedNotice ends a log that may have lost its beginning. It leaves the run unknown.
const droppedNotice = "\n" + nodelog.DroppedWords + " or may have dropped the beginning of this log, because it is too long\n"

// noteDroppedLines calls copyLog to write the log of one container to w. It adds a notice if the log takes so many bytes in
// Docker's files that it may not be whole.
func noteDroppedLines(w io.Writer, wholeBytesMax int64, copyLog func(io.Writer) error) error {
	var stored storedSize
	if err := copyLog(io.MultiWriter(w, &stored)); err != nil || int64(stored) < wholeBytesMax {
		return err
	}

	_, err := io.WriteString(w, droppedNotice)
	return err
}

// storedSize is an upper bound on the bytes that messages take in Docker's files, where each is an object of JSON. It takes
// one message with each call of Write.
type storedSize int64

// envelopeBytes bounds the part of that object that names the stream and the time.
const envelopeBytes = 80

func (s *storedSize) Write(message []byte) (int, error) {
	size := envelopeBytes + len(message)
	for _, b := range message {
		switch {
		case b == '\n' || b == '"' || b == '\\' || b >= 0x80:
			size++
		case b < ' ' || b == '<' || b == '>' || b == '&':
			size += len(`\u0000`) - 1
		}
	}

	*s += storedSize(size)
	return len(message), nil
}
