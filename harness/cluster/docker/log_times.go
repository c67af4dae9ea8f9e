package docker

import (
	"bytes"
	"context"
	"errors"
	"io"
	"os"
	"time"

	"github.com/docker/docker/api/types/container"
	"github.com/docker/docker/pkg/stdcopy"

	"senkei/harness/cluster/traits"
	"senkei/history"
)

var _ traits.LogTimer = (*Cluster)(nil)

// LogTimes calls note for each message in the output of [Cluster.Log], with the offset of its end and the daemon's time.
func (c *Cluster) LogTimes(ctx context.Context, id history.NodeID, note func(size int64, at time.Time)) error {
	// The offsets are those of the saved log, whose secrets are masked.
	var size byteCounter
	masked := c.secrets.NewLogWriter(&size)
	w := stampWriter(func(text []byte, at time.Time) error {
		_, err := masked.Write(text)
		note(int64(size), at)
		return err
	})
	for _, p := range c.nodes[id].programs {
		p.mu.Lock()
		former := p.formerLogs
		p.mu.Unlock()
		for _, path := range former {
			if err := readFormerLog(path, w); err != nil {
				return err
			}
		}

		for _, name := range p.containers() {
			log, err := c.openStampedLog(ctx, name)
			if err != nil {
				return err
			}
			if err := w.readAll(log); err != nil {
				return err
			}
		}
	}
	return nil
}

// openStampedLog returns the whole log of a container in the daemon's stream format, with the time of each message.
func (c *Cluster) openStampedLog(ctx context.Context, name string) (io.ReadCloser, error) {
	return c.cli.ContainerLogs(ctx, name, container.LogsOptions{ShowStdout: true, ShowStderr: true, Timestamps: true})
}

// readFormerLog passes the messages of a removed container to w.
func readFormerLog(path string, w stampWriter) error {
	log, err := os.Open(path)
	if err != nil {
		return err
	}
	return w.readAll(log)
}

// byteCounter is a writer that only counts.
type byteCounter int64

func (c *byteCounter) Write(text []byte) (int, error) {
	*c += byteCounter(len(text))
	return len(text), nil
}

// stampWriter takes one message, led by its timestamp, with each call of Write, and gets the two parts.
type stampWriter func(text []byte, at time.Time) error

func (w stampWriter) Write(message []byte) (int, error) {
	stamp, text, _ := bytes.Cut(message, []byte(" "))
	at, err := time.Parse(time.RFC3339Nano, string(stamp))
	if err != nil {
		return 0, err
	}
	if err := w(text, at); err != nil {
		return 0, err
	}
	return len(message), nil
}

// readAll passes the messages of a stamped log to w, and closes the log.
func (w stampWriter) readAll(log io.ReadCloser) error {
	_, err := stdcopy.StdCopy(w, w, log)
	return errors.Join(err, log.Close())
}
