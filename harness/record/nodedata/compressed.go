package nodedata

import (
	"bytes"
	"slices"
)

// This file recognizes compressed data, in which a search would miss a secret.

// compressedExtensions mark the files that have no signature at their start: the tables of LevelDB, RocksDB, Pebble and
// Badger, whose blocks are compressed one by one, and raw streams.
var compressedExtensions = []string{".ldb", ".sst", ".blob", ".br", ".deflate", ".lzma", ".snappy"}

// streamSignatures begin the streams of the usual formats. A stream may lie anywhere in a file, as in an archive or behind
// the header of a snapshot.
var streamSignatures = []string{
	"\x1f\x8b\x08\x00", "\x1f\x8b\x08\x04", "\x1f\x8b\x08\x08", // gzip: bare, with an extra field, and with a name
	"\x28\xb5\x2f\xfd",   // Zstandard
	"\x04\x22\x4d\x18",   // LZ4
	"\xfd7zXZ\x00",       // XZ
	"7z\xbc\xaf\x27\x1c", // 7-Zip
	"1AY&SY",             // a block of bzip2
	"PK\x03\x04",         // ZIP
	"sNaPpY", "S2sTwO",   // framed Snappy, and S2
}

func hasCompressedStream(data []byte) bool {
	return slices.ContainsFunc(streamSignatures, func(signature string) bool { return bytes.Contains(data, []byte(signature)) })
}

// beginsWithZlib reports whether data has the header of a zlib stream. That is too short to be searched for elsewhere.
func beginsWithZlib(data []byte) bool {
	return len(data) >= 2 && data[0] == 0x78 && bytes.IndexByte([]byte{0x01, 0x5e, 0x9c, 0xda}, data[1]) >= 0
}
