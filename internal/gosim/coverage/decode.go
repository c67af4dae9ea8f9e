package coverage

import (
	"encoding/binary"
	"errors"
	"strings"
)

// This file reads the data that Go's compiler puts into a program. GOROOT/src/internal/coverage/defs.go has the formats.

var errFormat = errors.New("the data is incomplete, or of an unknown version of Go")

// decoder reads from data. After an error, all reads return zero values.
type decoder struct {
	data []byte
	err  error
}

func (d *decoder) bytes(n int) []byte {
	if n < 0 || n > len(d.data) {
		d.data, d.err = nil, errFormat
		return nil
	}
	taken := d.data[:n]
	d.data = d.data[n:]
	return taken
}

func (d *decoder) word() int {
	if b := d.bytes(4); d.err == nil {
		return int(binary.LittleEndian.Uint32(b))
	}
	return 0
}

func (d *decoder) varint() int {
	value, n := binary.Uvarint(d.data)
	d.bytes(max(n, 1))
	return int(value)
}

// decodePackages returns the functions of each package, given the packages' metadata one after the other.
func decodePackages(meta []byte) ([][]*Function, error) {
	const bytesBeforeFunctionCount = 40
	var packages [][]*Function
	d := &decoder{data: meta}
	for len(d.data) > 0 {
		d.bytes(bytesBeforeFunctionCount)
		offsets := d.bytes(4 * d.word()) // one for each function
		names := map[int]string{}
		for n := d.varint(); len(names) < n && d.err == nil; {
			names[len(names)] = string(d.bytes(d.varint()))
		}
		var functions []*Function
		for range len(offsets) / 4 {
			functions = append(functions, d.function(names))
		}
		packages = append(packages, functions)
	}
	return packages, d.err
}

func (d *decoder) function(names map[int]string) *Function {
	blocks := d.varint()
	f := &Function{Name: strings.TrimPrefix(names[d.varint()], "*"), File: names[d.varint()]}
	for len(f.blocks) < blocks && d.err == nil {
		b := block{line: d.varint(), column: d.varint(), endLine: d.varint(), endColumn: d.varint(), statements: d.varint()}
		f.blocks = append(f.blocks, b)
		f.Statements += b.statements
		f.Line = f.blocks[0].line
	}
	d.varint() // whether it is a literal
	return f
}

// markExecuted marks the blocks whose counters are set. A function's counters follow a header, which is zero until the
// function is entered.
func markExecuted(packages [][]*Function, counters []byte) error {
	d := &decoder{data: counters}
	for len(d.data) > 0 {
		blocks := d.word()
		if blocks == 0 {
			continue
		}
		pkg, index := d.word()-1, d.word()
		if pkg < 0 || pkg >= len(packages) || index >= len(packages[pkg]) || blocks != len(packages[pkg][index].blocks) {
			return errFormat
		}
		for i := range blocks {
			if d.word() != 0 {
				packages[pkg][index].blocks[i].executed = true
			}
		}
	}
	return d.err
}
