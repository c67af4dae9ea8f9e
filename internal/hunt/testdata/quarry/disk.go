package main

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"log"
	"os"
	"path/filepath"
	"time"
)

// disk holds a node's files: its vote, a snapshot, the log after it, and a manifest that each start replaces.
type disk struct {
	dir string
	log *os.File
}

type vote struct {
	Term int
	For  string
}

func openDisk(dir string) *disk {
	d := &disk{dir: dir}
	var old string
	if d.load("CURRENT", &old) {
		var format int
		if !d.load(old, &format) {
			log.Fatalf("%s is missing", old)
		}
	}
	name := fmt.Sprint("MANIFEST-", time.Now().UnixNano())
	if bugs[earlyManifest] {
		f := d.create(name)
		must(json.NewEncoder(f).Encode(1))
		time.AfterFunc(time.Second, func() { syncFile(f) })
	} else {
		d.save(name, 1)
	}
	d.save("CURRENT", name)
	if old != "" {
		must(os.Remove(filepath.Join(dir, old)))
	}
	return d
}

func syncFile(f *os.File) {
	if !bugs[noSync] {
		must(f.Sync())
	}
}

func (d *disk) create(name string) *os.File {
	f, err := os.Create(filepath.Join(d.dir, name))
	must(err)
	return f
}

// save replaces a file atomically. It writes one line of JSON for each value.
func (d *disk) save(name string, values ...any) {
	f := d.create(name + ".new")
	writeLines(f, values)
	must(f.Close())
	must(os.Rename(f.Name(), filepath.Join(d.dir, name)))
	dir, err := os.Open(d.dir)
	must(err)
	syncFile(dir)
	must(dir.Close())
}

func writeLines(f *os.File, values []any) {
	var text bytes.Buffer
	for _, v := range values {
		must(json.NewEncoder(&text).Encode(v))
	}
	_, err := f.Write(text.Bytes())
	must(err)
	syncFile(f)
}

func (d *disk) read(name string) []byte {
	text, err := os.ReadFile(filepath.Join(d.dir, name))
	if !errors.Is(err, fs.ErrNotExist) {
		must(err)
	}
	return text
}

// load reads a file into v, and reports whether it was whole.
func (d *disk) load(name string, v any) bool { return json.Unmarshal(d.read(name), v) == nil }

// loadLog returns the entries that follow the snapshot at index base, up to a torn write.
func (d *disk) loadLog(base int) (entries []entry) {
	for line := range bytes.Lines(d.read("log")) {
		var e entry
		if json.Unmarshal(line, &e) != nil {
			break
		}
		next := base + len(entries) + 1
		if bugs[shiftedLog] {
			e.Index = next
		}
		if e.Index == next {
			entries = append(entries, e)
		}
	}
	d.saveLog(entries)
	return entries
}

func (d *disk) saveLog(entries []entry) {
	d.save("log", asValues(entries)...)
	if d.log != nil {
		must(d.log.Close())
	}
	var err error
	d.log, err = os.OpenFile(filepath.Join(d.dir, "log"), os.O_WRONLY|os.O_APPEND, 0)
	must(err)
}

func (d *disk) appendLog(entries []entry) { writeLines(d.log, asValues(entries)) }

func asValues(entries []entry) (values []any) {
	for _, e := range entries {
		values = append(values, e)
	}
	return values
}
