package dockerapi

import (
	"cmp"
	"encoding/json"
	"fmt"
	"io"
)

// Stream sends a request with a streamed body to the daemon, and returns any error that the daemon
// reports.
//
// The write callback produces the body. The ask callback sends the request with that body, and returns
// the response's body. The two run concurrently, connected by a pipe.
func Stream(write func(io.Writer) error, ask func(body io.Reader) (io.ReadCloser, error)) error {
	body, w := io.Pipe()
	sent := make(chan struct{})
	go func() {
		defer close(sent)
		w.CloseWithError(write(w))
	}()
	// Unblock the writer if the daemon has stopped reading.
	defer func() { body.Close(); <-sent }()
	answer, err := ask(body)
	if err != nil {
		return err
	}
	defer answer.Close()
	return firstStreamError(answer)
}

// firstStreamError reads the daemon's JSON progress stream and returns the first error in it. The daemon
// reports such errors in the body of a 200 response.
func firstStreamError(answer io.Reader) error {
	for lines := json.NewDecoder(answer); ; {
		var line struct {
			Error  string                    `json:"error"` // newer daemons leave this empty, and send only errorDetail
			Detail *struct{ Message string } `json:"errorDetail"`
		}
		err := lines.Decode(&line)
		switch {
		case err == io.EOF:
			return nil
		case err != nil:
			return fmt.Errorf("read the daemon's answer: %w", err)
		case line.Detail != nil:
			return fmt.Errorf("%s", cmp.Or(line.Detail.Message, line.Error, "the daemon gave no reason"))
		case line.Error != "":
			return fmt.Errorf("%s", line.Error)
		}
	}
}
