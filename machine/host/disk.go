package host

import (
	"bufio"
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"maps"
	"os"
	"path/filepath"
	"runtime"
	"sync"

	"senkei/machine"
)

// disk is a file with a line for each batch: its checksum, a blank, and the batch as JSON. A crash leaves a part of
// the last line, which the next start drops. Damage in any other line is an error. Each start rewrites the file
// without the values that were overwritten.
type disk struct {
	file *os.File

	mu      sync.Mutex
	more    *sync.Cond
	waiting []machine.Write
	closed  bool
}

// batch is what a line holds.
type batch struct {
	Delete []string          `json:"delete,omitempty"`
	Put    map[string][]byte `json:"put,omitempty"`
}

// openDisk returns the disk, and what it holds.
func openDisk(path string) (*disk, map[string][]byte, error) {
	held, err := readDisk(path)
	if err != nil {
		return nil, nil, err
	}
	// A file under another name takes the place of the old one once it is whole.
	fresh := path + ".new"
	file, err := os.Create(fresh)
	if err != nil {
		return nil, nil, err
	}
	err = errors.Join((&disk{file: file}).append([]machine.Write{{Put: held}}), file.Close())
	if err == nil {
		err = os.Rename(fresh, path)
	}
	if err == nil {
		err = syncDir(filepath.Dir(path))
	}
	if err != nil {
		return nil, nil, err
	}
	d := &disk{}
	d.more = sync.NewCond(&d.mu)
	d.file, err = os.OpenFile(path, os.O_APPEND|os.O_WRONLY, 0o644)
	return d, held, err
}

func readDisk(path string) (map[string][]byte, error) {
	held := map[string][]byte{}
	file, err := os.Open(path)
	if errors.Is(err, os.ErrNotExist) {
		return held, nil
	} else if err != nil {
		return nil, err
	}
	defer file.Close()
	for lines, number := bufio.NewReader(file), 1; ; number++ {
		line, err := lines.ReadBytes('\n')
		if err != nil && !errors.Is(err, io.EOF) {
			return nil, err
		}
		sum, text, _ := bytes.Cut(bytes.TrimSuffix(line, []byte("\n")), []byte(" "))
		var b batch
		if err != nil || string(sum) != checksum(text) || json.Unmarshal(text, &b) != nil {
			if _, err := lines.Peek(1); errors.Is(err, io.EOF) {
				return held, nil // a crash cut the last write short, so it was never acknowledged
			}
			return nil, fmt.Errorf("%s: line %d is damaged, and the node would lose the writes from there on; restore the file, or remove it to start with an empty disk", path, number)
		}
		for _, key := range b.Delete {
			delete(held, key)
		}
		maps.Copy(held, b.Put)
	}
}

func checksum(text []byte) string { return fmt.Sprintf("%08x", crc32.ChecksumIEEE(text)) }

// syncDir makes a new name in a folder survive a crash. Windows, where no folder can be synced, does that by itself.
func syncDir(path string) error {
	if runtime.GOOS == "windows" {
		return nil
	}
	dir, err := os.Open(path)
	if err != nil {
		return err
	}
	return errors.Join(dir.Sync(), dir.Close())
}

// append returns once all of this survives a crash.
func (d *disk) append(all []machine.Write) error {
	var lines bytes.Buffer
	for _, w := range all {
		text, err := json.Marshal(batch{w.Delete, w.Put})
		if err != nil {
			return err
		}
		fmt.Fprintf(&lines, "%s %s\n", checksum(text), text)
	}
	if _, err := d.file.Write(lines.Bytes()); err != nil {
		return err
	}
	return d.file.Sync()
}

// write puts a batch in the queue.
func (d *disk) write(w machine.Write) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.waiting = append(d.waiting, w)
	d.more.Signal()
}

// run writes all that waits at once, again and again, and tells which writes are durable.
func (d *disk) run(durable func(id uint64)) error {
	for {
		d.mu.Lock()
		for len(d.waiting) == 0 && !d.closed {
			d.more.Wait()
		}
		all, closed := d.waiting, d.closed
		d.waiting = nil
		d.mu.Unlock()
		if closed {
			return nil
		}
		if err := d.append(all); err != nil {
			return err
		}
		for _, w := range all {
			durable(w.ID)
		}
	}
}

func (d *disk) close() error {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.closed = true
	d.more.Signal()
	return d.file.Close()
}
