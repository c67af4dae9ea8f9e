package formats

import (
	"bufio"
	"compress/gzip"
	"errors"
	"fmt"
	"io"
	"os"
	"strings"

	"github.com/klauspost/compress/zstd"

	"senkei/history"
)

// maxZstdWindow bounds the memory that a zstd file may ask for.
const maxZstdWindow = 128 << 20

// Weight estimates how many bytes the history at path would take as JSON Lines. The estimate is the file's
// size, multiplied by 16 for a compressed file, or by 4 for an uncompressed table such as CSV. It returns 0
// unless path is a readable regular file.
func Weight(path string) int64 {
	info, err := os.Stat(path) // opening a pipe would wait for a writer
	if err != nil || !info.Mode().IsRegular() {
		return 0
	}
	file, err := os.Open(path)
	if err != nil {
		return 0
	}
	defer file.Close()
	in := bufio.NewReaderSize(file, headBytes)
	if magic, _ := in.Peek(4); detectCompression(magic) != "" {
		return 16 * info.Size()
	}
	head, _ := newTextReader(in).Peek(headBytes) // any error is reported when the file is read
	if f, err := All().detect(strings.TrimLeft(string(head), " \t\r\n")); err == nil && f.Columned {
		return 4 * info.Size()
	}
	return info.Size()
}

// detectCompression returns the compression format that the magic bytes indicate, or "" for none.
func detectCompression(magic []byte) string {
	switch {
	case len(magic) >= 2 && magic[0] == 0x1f && magic[1] == 0x8b:
		return "gzip"
	case string(magic) == "\x28\xb5\x2f\xfd":
		return "zstd"
	default:
		return ""
	}
}

// decompress returns the content of r, and decompresses it if the first bytes indicate gzip or zstd. The content may be
// at most ratioMax times as large as the compressed data. Closing the result does not close r.
func decompress(r io.Reader, ratioMax int64) (io.ReadCloser, error) {
	from := new(int64)
	in := bufio.NewReader(progressReader{r, func(bytes int) { *from += int64(bytes) }})
	magic, err := in.Peek(4)
	if err != nil && !errors.Is(err, io.EOF) {
		return nil, fmt.Errorf("read history: %w", err)
	}
	switch detectCompression(magic) {
	case "gzip":
		unpacked, err := gzip.NewReader(in)
		if err != nil {
			return nil, corruptionError("gzip", err)
		}
		return &decompressor{name: "gzip", compressedBytes: from, maxRatio: ratioMax, Reader: unpacked,
			Closer: unpacked}, nil
	case "zstd":
		// With a concurrency of 1, the decoder starts no background goroutines.
		unpacked, err := zstd.NewReader(in, zstd.WithDecoderConcurrency(1), zstd.WithDecoderMaxWindow(maxZstdWindow))
		if err != nil {
			return nil, corruptionError("zstd", err)
		}
		return &decompressor{name: "zstd", compressedBytes: from, maxRatio: ratioMax, Reader: unpacked,
			Closer: unpacked.IOReadCloser()}, nil
	default:
		return io.NopCloser(in), nil
	}
}

// decompressor wraps a gzip or zstd reader, and enforces the limit on the decompression ratio. If the compressed data
// is corrupt, the error says so, and does not suggest that the history is invalid. If the stream is truncated, as after
// a crash or a full disk, the data before the cut is still read.
type decompressor struct {
	name            string
	isTruncated     bool
	compressedBytes *int64 // compressed bytes read
	maxRatio        int64
	n               int64 // bytes unpacked
	io.Reader
	io.Closer
}

func (d *decompressor) Read(b []byte) (int, error) {
	n, err := d.Reader.Read(b)
	d.n += int64(n)
	switch {
	case d.n > ratioCheckThreshold && d.n/d.maxRatio > *d.compressedBytes:
		err = history.NewLineError(0, "the %s data unpack to more than %d times their size; "+
			"if that is expected, pass --unpack-ratio with a larger number", d.name, d.maxRatio)
	case errors.Is(err, io.ErrUnexpectedEOF):
		d.isTruncated, err = true, io.EOF
	case err != nil && !errors.Is(err, io.EOF):
		err = corruptionError(d.name, err)
	}
	return n, err
}

// wholeLineReader reads decompressed text, and drops the line within which the compressed data was cut off. Otherwise a
// read of 123 could pass for a read of 12.
type wholeLineReader struct {
	in     *bufio.Reader
	source *decompressor
	unread []byte // the rest of the current line, in the buffer of in
}

func (r *wholeLineReader) Read(b []byte) (int, error) {
	if len(r.unread) == 0 {
		line, err := r.in.ReadSlice('\n')
		isTorn := errors.Is(err, io.EOF) && r.source.isTruncated
		hasFailed := err != nil && !errors.Is(err, io.EOF) && !errors.Is(err, bufio.ErrBufferFull)
		if isTorn || hasFailed || len(line) == 0 {
			return 0, err
		}
		r.unread = line
	}

	n := copy(b, r.unread)
	r.unread = r.unread[n:]
	return n, nil
}

func corruptionError(name string, err error) error {
	return history.NewLineError(0, "the %s data is damaged (%v); take a whole copy of the file", name, err)
}
