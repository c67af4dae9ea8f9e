package table

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"reflect"
	"regexp"
	"slices"
	"strings"

	"senkei/history"
)

// grid describes a delimited table, such as a CSV file: its separator, its header, and where its rows begin.
//
// Decode calls detectGrid on the beginning of the file to infer the grid. It then cuts the rest of the file
// into pieces (see history.ReadPieces), and the workers from newWorker decode those pieces concurrently. The
// workers share the grid, so it must not change after detectGrid returns.
type grid struct {
	separator    byte
	decimalComma bool // numbers have a decimal comma
	header       []string
	layout       *layout
	sample       *sample
	sampler      *sampler // has seen the rows that the layout was inferred from
	begin        int      // offset of the first data row
	line         int      // number of lines before that row
}

// detectGrid infers the syntax and the layout of a table from text, the file or its beginning. It also
// returns an empty table with that layout, ready to receive the rows.
func detectGrid(text []byte, o Options) (g *grid, t *table, err error) {
	g = &grid{}
	g.separator, _ = detectSeparator(text[:min(len(text), sampleBytes)])
	if g.separator == 0 {
		return nil, nil, history.NewLineError(0,
			"this is not a table: nothing divides its lines into columns; separate them with commas")
	}
	h := sample{columns: o.Columns, functions: o.Functions, ignore: o.Ignore}
	var above [][]string // rows before the header
	var ends [][2]int    // for each row, the offset and the line at which the next one begins
	line, syntaxErr := forEachRow(text, g.separator, func(row []field, line, end int) bool {
		texts := fieldTexts(row)
		if h.names == nil && h.isHeader(texts) {
			above = h.rows
			h.names, h.rows = texts, nil
			g.begin, g.line = end, line+1
		} else if !isNoise(row, h.names) {
			h.rows, ends = append(h.rows, texts), append(ends, [2]int{end, line + 1})
		}
		return len(h.rows) < sampleRows
	})
	if len(h.rows) == 0 && syntaxErr != nil {
		return nil, nil, history.NewLineError(line+1, "%v", syntaxErr)
	}
	lacksExtraCell := func(row []string) bool { return len(row) != len(h.names)+1 }
	if h.names == nil {
		if above = h.cutTitle(); len(above) > 0 {
			g.begin, g.line = ends[len(above)-1][0], ends[len(above)-1][1]
		}
		h.detectForeignHeader()
	} else if len(h.rows) > 0 && !slices.ContainsFunc(h.rows, lacksExtraCell) {
		h.names = append([]string{""}, h.names...) // R omits the header of its row-number column
	}
	h.decimalComma = usesDecimalComma(g.separator, h.timeCells())
	g.sample, g.sampler = &h, h.newSampler()
	count := 0
	_, _ = forEachRow(text[g.begin:], g.separator, func(row []field, _, _ int) bool { // workers report errors
		if !isNoise(row, h.names) {
			count++
			if g.sampler.selects(row) && count > sampleRows {
				h.rows = append(h.rows, fieldTexts(row))
			}
		}
		return true
	})
	t, err = h.newTable(o)
	if err != nil {
		return nil, nil, err
	}
	for _, row := range above {
		// Report the rows that were skipped above the header. Most are titles, which are harmless. But a row
		// that has more than two cells and names a function may be a misplaced operation, and skipping it
		// could change the verdict.
		isOperation := len(row) > 2 && slices.ContainsFunc(row, func(cell string) bool {
			return h.isFunction(cell) && !isOpcode(cell)
		})
		part := history.Ignored{What: "the title above the table"}
		if isOperation {
			part = history.Ignored{What: "rows above the header", Decisive: true, Remedy: "Move the header to the top."}
		}
		t.assembler.Ignore(part)
	}
	g.header, g.layout = h.names, t.layout
	g.decimalComma = usesDecimalComma(g.separator,
		h.timeCells(g.layout.column[roleStart], g.layout.column[roleEnd], g.layout.column[roleTime],
			g.layout.column[roleDuration]))
	return g, t, h.checkTimestamps(t, g.decimalComma)
}

// confirm reports whether the layout of t, which was inferred from the beginning of a stream, is right for the whole
// file. It infers the layout again with the rows that the workers preselected, and reads those rows both ways.
func (g *grid) confirm(t *table, rows [][]field, o Options) bool {
	for _, row := range rows {
		if g.sampler.selects(row) {
			g.sample.rows = append(g.sample.rows, fieldTexts(row))
		}
	}
	whole, err := g.sample.newTable(o)
	if err != nil || g.sample.checkTimestamps(whole, g.decimalComma) != nil {
		return false
	}
	if !reflect.DeepEqual(t.swaps, whole.swaps) || t.opcodeNote != whole.opcodeNote {
		return false
	}
	cells := cellParser{decimalComma: g.decimalComma}
	streamed, right := rowReader{t.interpreter, cells}, rowReader{whole.interpreter, cells}
	return !slices.ContainsFunc(rows, func(row []field) bool {
		got, _ := streamed.read(row, 0)
		want, err := right.read(row, 0)
		return err != nil || !reflect.DeepEqual(got, want)
	})
}

// timeCells returns the cells of the given columns, or else every cell that looks like a time.
func (s *sample) timeCells(columns ...int) (cells []string) {
	for _, row := range s.rows {
		for i, cell := range row {
			if slices.Contains(columns, i) || (columns == nil && timeLike.MatchString(cell)) {
				cells = append(cells, cell)
			}
		}
	}
	return cells
}

// cutTitle removes a title above the table from the sample, and returns its rows. Rows at the top count as a title if
// most of their cells are blank. Call it only if no header was recognized.
func (s *sample) cutTitle() (title [][]string) {
	width := s.width()
	for len(s.rows) > 0 && 2*countFilled(s.rows[0]) < width {
		title, s.rows = append(title, s.rows[0]), s.rows[1:]
	}
	return title
}

func countFilled(row []string) int {
	return len(slices.DeleteFunc(slices.Clone(row), func(cell string) bool { return cell == "" }))
}

// Begins reports whether text looks like the start of a delimited table.
func Begins(text string) bool {
	separator, width := detectSeparator([]byte(text))
	if separator == ' ' { // ordinary prose has spaces too, so also require recognizable columns
		_, _, err := detectGrid([]byte(text), Options{})
		return err == nil
	}
	return width > 2
}

// detectForeignHeader recognizes a header whose column names are unknown, as when they are in another
// language. It takes the first row as the header if both of these hold:
//   - No cell of the first row looks like a time.
//   - In the remaining rows, at least two columns hold only times.
//
// Numbers and blank cells count as times here (see isTime).
func (s *sample) detectForeignHeader() {
	if len(s.rows) < 2 || slices.ContainsFunc(s.rows[0], isTime) {
		return
	}
	below, times := sample{rows: s.rows[1:]}, 0
	for i := range s.width() {
		if below.hasData(i) && below.all(i, isTime) {
			times++
		}
	}
	if times > 1 {
		s.names, s.rows = s.rows[0], below.rows
	}
}

func cloneFields(row []field) (clone []field) {
	for _, f := range row {
		clone = append(clone, field{text: bytes.Clone(f.text), kind: f.kind})
	}
	return clone
}

func fieldTexts(row []field) []string {
	texts := make([]string, len(row))
	for i, f := range row {
		texts[i] = strings.TrimSpace(foldWidth(f.string()))
		if f.kind == fieldJSON && texts[i] == "null" {
			texts[i] = ""
		}
	}
	return texts
}

// isHeader reports whether row is a header. A header meets both of these conditions:
//   - No cell looks like a number or a time.
//   - At least three cells are known column names. Two are enough if the row has at most four non-blank cells.
//
// A name is known if it is in commonNames or in the --columns flag.
func (s *sample) isHeader(row []string) bool {
	known := 0
	for _, cell := range row {
		if timeLike.MatchString(cell) {
			return false
		}
		rest, _ := cutUnit(cell)
		if s.isInColumnsFlag(cell) || isCommonName(foldName(cell)) || isCommonName(foldName(rest)) {
			known++
		}
	}
	return known >= 3 || (known == 2 && countFilled(row) <= 4)
}

// isInColumnsFlag reports whether the --columns flag mentions the column with this name, or a part of it.
func (s *sample) isInColumnsFlag(column string) bool {
	for _, name := range s.columns {
		isPart := strings.HasPrefix(foldPath(name), foldPath(column)+".")
		if name != "" && foldName(name) == foldName(column) || isPart {
			return true
		}
	}
	return false
}

// splitter implements history.Splitter for delimited rows.
type splitter struct{ separator byte }

func (splitter) Begin([]byte) {}
func (splitter) Open() bool   { return false }

// Split returns in "end" the offset just after the last complete row, or 0 if there is none. It never fails,
// so "at", the offset of an error, is always 0.
func (s splitter) Split(text []byte) (end, at int, err error) {
	if bytes.IndexByte(text, '"') < 0 {
		end = bytes.LastIndexByte(text, '\n') + 1
		if end == 0 && len(text) > 0 {
			end = bytes.LastIndexByte(text[:len(text)-1], '\r') + 1 // classic Mac OS ends lines with CR
		}
		return end, 0, nil
	}
	_, _ = forEachRow(text, s.separator, func(_ []field, _, to int) bool {
		if to < len(text) {
			end = to
		}
		return true
	})
	return end, 0, nil
}

// batch holds the result of decoding one history.Piece, which is a chunk of the file that ends at a row
// boundary.
type batch struct {
	operations []operation
	factLines
	sampled          [][]field // rows that may belong in the sample, when streaming
	unterminatedLine int       // line of a last row that may be cut off within its last value; 0 for none
	truncatedLine    int       // line of a truncated last row; 0 for none
	cutEnd           cutEnd
	ignored          []history.Ignored
	err              error
}

// newWorker returns a function that decodes a chunk of the file into a batch of operations.
// history.ReadPieces needs one such function for each of its goroutines.
func (g *grid) newWorker(m interpreter, isStreaming bool) func(*history.Piece, *batch) {
	r := rowReader{interpreter: m, cells: cellParser{decimalComma: g.decimalComma}}
	preselector := sampler{layout: g.sampler.layout, functions: m.functions, groups: map[rowGroup]*groupCells{}}
	return func(p *history.Piece, b *batch) {
		*b = batch{operations: make([]operation, 0, len(p.Text)/40+1)}
		from := 0
		at, syntaxErr := forEachRow(p.Text, g.separator, func(fields []field, at, end int) bool {
			text := p.Text[from:end]
			from = end
			if isNoise(fields, g.header) {
				return true
			}
			line := g.line + p.Line + at
			var op operation
			b.err = g.checkQuotes(fields, text)
			if b.err != nil {
				return false
			}
			b.err = g.checkWidth(fields)
			if b.err == nil {
				op, b.err = r.read(fields, line)
			}
			isLastRow := p.Last && end == len(p.Text)
			isUnterminated := isLastRow && text[len(text)-1] != '\n' && text[len(text)-1] != '\r'
			if isUnterminated && len(fields) < len(g.header) && b.err != nil {
				b.err, b.truncatedLine = nil, line
				return false
			}
			mayLackEnd := op.outcome == outcomeUnknown && len(fields[len(fields)-1].text) == 0
			stopsAtEnd := r.column[roleEnd] == len(fields)-1 || r.column[roleDuration] == len(fields)-1
			switch {
			case !isUnterminated:
			case mayLackEnd && stopsAtEnd:
				b.ignored = append(b.ignored, history.Ignored{
					What: "the end on the last line, which may be cut off", Line: line, Decisive: true,
					Remedy: "If the line is complete, end it with a line break.",
				})
			case mayLackEnd, r.endsInValue(fields):
				b.unterminatedLine = line
			default:
				b.cutEnd = r.cutEndOf(fields, line)
			}
			if len(fields) < len(g.header) {
				b.ignored = append(b.ignored, history.Ignored{
					What: "the end of rows with fewer cells than the header", Line: line, Decisive: true,
					Remedy: "Their outcome counts as unknown; if they never ended, add empty cells.",
				})
			}
			if isStreaming && preselector.selects(fields) {
				b.sampled = append(b.sampled, cloneFields(fields))
			}
			b.operations = append(b.operations, op)
			return b.err == nil
		})
		b.factLines = r.factLines
		b.err = cmp.Or(b.err, syntaxErr)
		if b.err != nil {
			b.err = history.NewLineError(g.line+p.Line+at, "%v", b.err)
		}
	}
}

// checkQuotes returns an error if a pair of stray quotes seems to have merged several rows into one. fields
// and text are the parsed and the raw form of the row. A table that Encode wrote is not checked, because it
// has no stray quotes.
func (g *grid) checkQuotes(fields []field, text []byte) error {
	isMultiline := func(f field) bool { return f.kind == fieldQuoted && bytes.IndexByte(f.text, '\n') >= 0 }
	if slices.ContainsFunc(fields, isMultiline) && !g.layout.hasPositions() &&
		swallowsRows(text, g.separator, len(fields)) {
		return errors.New(`a quote opens a cell that takes in the following rows; if it belongs to the value, ` +
			`put the cell into quotes and write the quote twice ("""a")`)
	}
	return nil
}

// checkWidth returns an error if a row has more or fewer cells than the header. There are two exceptions:
//   - Extra cells are accepted if they are blank.
//   - A row may stop before the end-time column. Some programs write such a row for an operation that never ended.
func (g *grid) checkWidth(fields []field) error {
	width := len(g.header)
	endColumn := g.layout.column[roleEnd]
	lacksEndTime := endColumn >= len(fields)
	switch {
	case width == 0:
		return nil
	case len(fields) > width && !isBlank(fields[width:]):
		return fmt.Errorf("%d cells, but the header has %d; put what holds a %q into quotes",
			len(fields), width, rune(g.separator))
	case len(fields) < width && !lacksEndTime:
		return fmt.Errorf("%d cells, but the header has %d; add those that are missing", len(fields), width)
	}
	return nil
}

// noisePattern matches lines that are often pasted along with a table. These are Markdown code fences, and the
// prompts, row counts and timings that database shells print.
var noisePattern = regexp.MustCompile("^(?i:```.*|\\(?\\d+ (?:rows?|records?)\\b.*|(?:mysql|mariadb " +
	"\\[.*\\])>.*|\\w+=[#>].*|(?:time|timing|elapsed|run time): .*|query ok.*)$")

// isNoise reports whether a row holds no data. Such a row is blank, a horizontal line such as "---+---", a
// message from a database shell, or a repetition of the header. Headers repeat when files are concatenated.
func isNoise(fields []field, header []string) bool {
	isShort := len(fields) < max(len(header), 2)
	if isShort && noisePattern.MatchString(strings.TrimSpace(strings.Join(fieldTexts(fields), " "))) {
		return true
	}
	hasContent := func(f field) bool { return len(bytes.TrimLeft(f.text, "-+=:|")) > 0 }
	if !slices.ContainsFunc(fields, hasContent) {
		return true
	}
	equalsName := func(f field, name string) bool { return string(bytes.TrimSpace(f.text)) == name }
	return len(header) > 0 && slices.EqualFunc(fields, header, equalsName)
}
