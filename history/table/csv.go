package table

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"iter"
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
	begin        int // offset of the first data row
	line         int // number of lines before that row
}

// sampleRows is the number of rows from which the layout is inferred.
const sampleRows = 500

// detectGrid infers the syntax and the layout of a table from text, the beginning of the file. It also
// returns an empty table with that layout, ready to receive the rows.
func detectGrid(text []byte, o Options) (g *grid, t *table, err error) {
	g = &grid{}
	g.separator, _ = detectSeparator(text)
	if g.separator == 0 {
		return nil, nil, history.NewLineError(0,
			"this is not a table: nothing divides its lines into columns; separate them with commas")
	}
	h := sample{columns: o.Columns, functions: o.Functions, ignore: o.Ignore}
	var above [][]string // rows before the header
	line, syntaxErr := forEachRow(text, g.separator, func(row []field, line, end int) bool {
		texts := fieldTexts(row)
		if h.names == nil && h.isHeader(texts) {
			above = h.rows
			h.names, h.rows = texts, nil
			g.begin, g.line = end, line+1
		} else if !isNoise(row, h.names) {
			h.rows = append(h.rows, texts)
		}
		return len(h.rows) < sampleRows
	})
	if len(h.rows) == 0 && syntaxErr != nil {
		return nil, nil, history.NewLineError(line+1, "%v", syntaxErr)
	}
	lacksExtraCell := func(row []string) bool { return len(row) != len(h.names)+1 }
	if h.names == nil {
		above = g.skipTitle(text, &h)
		h.detectForeignHeader()
	} else if len(h.rows) > 0 && !slices.ContainsFunc(h.rows, lacksExtraCell) {
		h.names = append([]string{""}, h.names...) // R omits the header of its row-number column
	}
	h.decimalComma = usesDecimalComma(g.separator, h.timeCells())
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
		if isOperation {
			t.assembler.Ignore(history.Ignored{
				What: "rows above the header", Decisive: true, Remedy: "Move the header to the top.",
			})
		} else {
			t.assembler.Ignore(history.Ignored{What: "the title above the table"})
		}
	}
	g.header, g.layout = h.names, t.layout
	g.decimalComma = usesDecimalComma(g.separator,
		h.timeCells(g.layout.column[roleStart], g.layout.column[roleEnd], g.layout.column[roleTime],
			g.layout.column[roleDuration]))
	return g, t, h.checkTimestamps(t, g.decimalComma)
}

// timeCells yields the cells of the given columns. If no columns are given, it yields every cell that looks like a
// time.
func (h *sample) timeCells(columns ...int) iter.Seq[string] {
	return func(yield func(string) bool) {
		for _, row := range h.rows {
			for i, cell := range row {
				wanted := slices.Contains(columns, i) || (columns == nil && timeLike.MatchString(cell))
				if wanted && !yield(cell) {
					return
				}
			}
		}
	}
}

// skipTitle skips a title above the table, and returns the title's rows. Rows at the top count as a title if
// most of their cells are blank. Call it only if no header was recognized.
//
// It removes the title from the sample h, and advances g.begin and g.line to the first row after the title.
func (g *grid) skipTitle(text []byte, h *sample) (title [][]string) {
	width, above := h.width(), 0
	isTitle := func(row []string) bool {
		blank := width - len(row)
		for _, cell := range row {
			if cell == "" {
				blank++
			}
		}
		return 2*blank > width
	}
	for above < len(h.rows) && isTitle(h.rows[above]) {
		above++
	}
	title, h.rows = h.rows[:above], h.rows[above:]
	_, _ = forEachRow(text, g.separator, func(row []field, line, end int) bool {
		if above > 0 {
			g.begin, g.line = end, line+1
		}
		if !isNoise(row, nil) {
			above--
		}
		return above > 0
	})
	return title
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
func (h *sample) detectForeignHeader() {
	if len(h.rows) < 2 || slices.ContainsFunc(h.rows[0], isTime) {
		return
	}
	below, times := sample{rows: h.rows[1:]}, 0
	for i := range h.width() {
		if below.hasData(i) && below.all(i, isTime) {
			times++
		}
	}
	if times > 1 {
		h.names, h.rows = h.rows[0], below.rows
	}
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
func (h *sample) isHeader(row []string) bool {
	known, filled := 0, 0
	for _, cell := range row {
		if timeLike.MatchString(cell) {
			return false
		}
		if cell != "" {
			filled++
		}
		rest, _ := cutUnit(cell)
		if h.isInColumnsFlag(cell) || isCommonName(foldName(cell)) || isCommonName(foldName(rest)) {
			known++
		}
	}
	return known >= 3 || (known == 2 && filled <= 4)
}

// isInColumnsFlag reports whether the --columns flag mentions the column with this name.
func (h *sample) isInColumnsFlag(column string) bool {
	for _, name := range h.columns {
		if name != "" && foldName(name) == foldName(column) {
			return true
		}
	}
	return false
}

// splitter implements history.Splitter for delimited rows.
type splitter struct{ separator byte }

func (splitter) Begin([]byte) {}
func (splitter) Open() bool   { return false }

// Split returns in `end` the offset just after the last complete row, or 0 if there is none. It never fails,
// so `at`, the offset of an error, is always 0.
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
	unusedCells    unusedCells
	truncatedLine  int // line of a truncated last row; 0 for none
	missingEndLine int // line of a last row with no line break and a blank end time; 0 for none
	cutEnd         cutEnd
	shortRows      int // number of rows with fewer cells than the header
	firstShortLine int
	err            error
}

// newWorker returns a function that decodes a chunk of the file into a batch of operations.
// history.ReadPieces needs one such function for each of its goroutines.
func (g *grid) newWorker(m interpreter) func(*history.Piece, *batch) {
	r := rowReader{interpreter: m, cells: cellParser{decimalComma: g.decimalComma}}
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
				b.missingEndLine = line
			case mayLackEnd, r.endsInValue(fields):
				b.unusedCells.unterminated = line
			default:
				b.cutEnd = r.cutEndOf(fields, line)
			}
			if len(fields) < len(g.header) {
				b.shortRows++
				b.firstShortLine = cmp.Or(b.firstShortLine, line)
			}
			b.unusedCells.record(g.layout, fields, &op)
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

var (
	// noisePattern matches lines that are often pasted along with a table. These are Markdown code fences,
	// and the prompts, row counts and timings that database shells print.
	noisePattern = regexp.MustCompile("^(?i:```.*|\\(?\\d+ (?:rows?|records?)\\b.*|(?:mysql|mariadb " +
		"\\[.*\\])>.*|\\w+=[#>].*|(?:time|timing|elapsed|run time): .*|query ok.*)$")
	// horizontalRulePattern matches a segment of a horizontal rule, as drawn below a header.
	horizontalRulePattern = regexp.MustCompile(`^[-+=:|]*$`)
)

// joinFields joins the fields of a row with spaces.
func joinFields(fields []field) []byte {
	var all []byte
	for _, f := range fields {
		all = append(append(all, f.text...), ' ')
	}
	return bytes.TrimSpace(all)
}

// isNoise reports whether a row holds no data. Such a row is blank, a horizontal line such as "---+---", a
// message from a database shell, or a repetition of the header. Headers repeat when files are concatenated.
func isNoise(fields []field, header []string) bool {
	isShort := len(fields) < max(len(header), 2)
	if isShort && noisePattern.Match(joinFields(fields)) {
		return true
	}
	hasContent := func(f field) bool { return !horizontalRulePattern.Match(f.text) }
	if !slices.ContainsFunc(fields, hasContent) {
		return true
	}
	equalsName := func(f field, name string) bool { return string(bytes.TrimSpace(f.text)) == name }
	return len(header) > 0 && slices.EqualFunc(fields, header, equalsName)
}
