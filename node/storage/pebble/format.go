package pebble

import (
	"encoding/binary"
	"errors"
	"fmt"

	"github.com/cockroachdb/pebble/v2"

	"senkei/node/codec"
)

const formatRemedy = "run the Senkei that wrote it, " +
	"or keep the directory, remove this server from its cluster, and add a new one"

// checkFormat returns an error if the directory holds data in a format that this code cannot read. In a new directory,
// it records the current format.
func (p *Store) checkFormat() error {
	value, closer, err := p.db.Get([]byte{formatPrefix})
	if errors.Is(err, pebble.ErrNotFound) {
		return p.initFormat()
	}
	if err != nil {
		return err
	}
	found, _, err := codec.TakeUvarint(value)
	if closing := closer.Close(); err == nil {
		err = closing
	}
	switch {
	case err != nil:
		return fmt.Errorf("its format number: %w", err)
	case found < format || found > formatLeases:
		return fmt.Errorf("it has format %d, and this Senkei reads %d and %d; %s", found, format, formatLeases,
			formatRemedy)
	default:
		return nil
	}
}

// initFormat writes the format record of a new directory. It fails if the directory already holds data.
func (p *Store) initFormat() error {
	err := p.scan(nil, func(_, _ []byte) error {
		return fmt.Errorf("it is from an older Senkei, which did not write down its format; %s", formatRemedy)
	})
	if err != nil {
		return err
	}
	return p.write(pebble.Sync, func(b *pebble.Batch) error {
		return b.Set([]byte{formatPrefix}, binary.AppendUvarint(nil, format), nil)
	})
}
