package campaign

import (
	"bufio"
	"bytes"
	"compress/gzip"
	"crypto/sha256"
	"encoding/base64"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"strings"
)

// A frame carries a result as one line among other log output. The line has three words: framePrefix, the SHA-256 of
// the payload in hexadecimal, and the payload. The payload is the result's JSON, compressed with gzip and encoded in
// base64. A truncated or altered line fails the checksum. WriteFrame encodes a frame, and readFrame decodes it.

const (
	framePrefix = "senkei-result"
	// FrameBytesMax is the maximum length of a log line that carries an encoded result (a "frame").
	// ReadFrames truncates longer lines to this length.
	FrameBytesMax = 2 * ShardBytesMax
	// logBytesMax is how much of a log is read at most, in case a pod never stops printing.
	logBytesMax = 16 << 20
)

// WriteFrame writes the result of one shard as a line of a log.
func WriteFrame(w io.Writer, r Result) error {
	var packed bytes.Buffer
	z := gzip.NewWriter(&packed)
	if err := errors.Join(r.Write(z), z.Close()); err != nil {
		return err
	}
	text := base64.StdEncoding.EncodeToString(packed.Bytes())
	if len(text) > FrameBytesMax-100 {
		return fmt.Errorf("a result of %d bytes is too long for a log", len(text))
	}
	sum := sha256.Sum256([]byte(text))
	_, err := fmt.Fprintf(w, "%s %s %s\n", framePrefix, hex.EncodeToString(sum[:]), text)
	return err
}

// ErrNoFrame is returned by ReadFrames if the log has no line that WriteFrame wrote.
var ErrNoFrame = errors.New("the log holds no complete result")

// ReadFrames extracts shard results from a log. It decodes the lines that WriteFrame wrote, and skips all other
// output. A log normally holds one result, but may hold several if the shard was retried. ReadFrames stops
// reading once it has shardOutcomesMax results.
//
// It fails only if it finds no valid result. If the log is readable but has no line from WriteFrame at all, the
// error is ErrNoFrame.
func ReadFrames(log io.Reader) ([]Result, error) {
	limited := &io.LimitedReader{R: log, N: logBytesMax}
	lines := bufio.NewReaderSize(limited, 64<<10)
	var found []Result
	lastErr := ErrNoFrame
	for {
		line, err := readLine(lines)
		if bytes.HasPrefix(line, []byte(framePrefix+" ")) {
			r, frameErr := readFrame(string(line))
			if frameErr == nil {
				found = append(found, r)
			} else {
				lastErr = frameErr
			}
		}
		finished := err != nil || len(found) == shardOutcomesMax
		if finished && len(found) > 0 {
			return found, nil
		}
		if limited.N <= 0 {
			return nil, fmt.Errorf("the first %d MiB of the log: %w", logBytesMax>>20, lastErr)
		}
		if errors.Is(err, io.EOF) {
			return nil, lastErr
		}
		if err != nil {
			return nil, err
		}
	}
}

// readLine reads a whole line and returns at most its first FrameBytesMax bytes.
func readLine(from *bufio.Reader) ([]byte, error) {
	var line []byte
	for {
		part, err := from.ReadSlice('\n')
		if room := FrameBytesMax - len(line); room > 0 {
			line = append(line, part[:min(len(part), room)]...)
		}
		if !errors.Is(err, bufio.ErrBufferFull) {
			return line, err
		}
	}
}

func readFrame(line string) (Result, error) {
	words := strings.Fields(line)
	if len(words) != 3 {
		return Result{}, errors.New("a line that looks like a result is incomplete")
	}
	if sum := sha256.Sum256([]byte(words[2])); hex.EncodeToString(sum[:]) != words[1] {
		return Result{}, errors.New("a line that looks like a result is corrupt")
	}
	packed, err := base64.StdEncoding.DecodeString(words[2])
	if err != nil {
		return Result{}, err
	}
	z, err := gzip.NewReader(bytes.NewReader(packed))
	if err != nil {
		return Result{}, err
	}
	text, err := io.ReadAll(io.LimitReader(z, ShardBytesMax+1)) // bound the decompressed size
	if err != nil {
		return Result{}, err
	}
	return ReadShard(text)
}
