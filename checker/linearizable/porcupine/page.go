package porcupine

import (
	"cmp"
	"encoding/json"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"github.com/anishathalye/porcupine"

	"senkei/checker/model"
	"senkei/history"
)

// This file lays out Porcupine's page, and adds a heading, the clients' names and the times to it. Porcupine itself numbers
// its rows from 0, and gets positions in place of times.

// page is the content of a picture. Its exported fields go to pageScript.
type page struct {
	operations  []porcupine.Operation
	annotations []porcupine.Annotation

	Headline, Summary string
	Rows              []string // the names of Porcupine's clients
	Boxes             []box    // the operations, and then the annotations
}

// box describes the box of an operation or an annotation. Its times are empty if the history has none.
type box struct {
	From, To  string
	Note      string
	IsCulprit bool
}

const faultColor = "#f3e2a0"

// newPage lays out ops with the faults of their time. v may be nil.
func newPage(ops []history.Op, faults []history.FaultInterval, v *Violation) *page {
	p := &page{Rows: []string{""}}
	drawn := ops
	if v != nil {
		p.Headline, drawn = v.Headline, slices.Concat(ops, v.Context)
	}
	first, end := lastEvent(drawn), lastEvent(drawn)+1
	for _, op := range drawn {
		first = min(first, op.Invoke)
	}

	p.operations = []porcupine.Operation{{Input: start{}, Call: int64(first - 2), Return: int64(first - 1)}}
	p.Boxes = []box{{}}

	// A client goes on as a new process after a timeout, while its old operation stays open. So each process gets a row.
	rows := map[history.Process]int{}
	for i, op := range drawn {
		row, b := 0, newBox(op.Start, op.End, op.Outcome != history.Unknown)
		if !model.IsStep(op) {
			if rows[op.Process] == 0 {
				rows[op.Process] = len(p.Rows)
				p.Rows = append(p.Rows, op.ClientName())
			}
			row = rows[op.Process]
		}

		from, to := int64(op.Invoke), int64(min(op.Complete, end))
		if i < len(ops) {
			p.operations = append(p.operations, porcupine.Operation{ClientId: row, Input: &ops[i], Call: from, Return: to})
		} else {
			b.Note = "for context"
			p.annotations = append(p.annotations, porcupine.Annotation{
				ClientId: row, Start: from, End: to, Description: label(op), Details: op.Err,
			})
		}
		b.IsCulprit = v != nil && op.ID == v.Culprit
		p.Boxes = append(p.Boxes, b)
	}

	p.addFaults(history.History{Faults: faults}.During(first, end-1), first, end)
	return p
}

// addFaults adds the part of each fault between two positions. Each kind has a row, or several if its faults overlap.
func (p *page) addFaults(faults []history.FaultInterval, first, end int) {
	busyUntil := map[string]int{} // by the name of a row
	for _, s := range faults {
		row := s.Kind
		for busyUntil[row] > s.From {
			row += " "
		}
		busyUntil[row] = s.To

		p.annotations = append(p.annotations, porcupine.Annotation{
			Tag: row, Start: int64(max(s.From, first-1)), End: int64(min(s.To, end)),
			Description: cmp.Or(s.Text, s.Kind), Details: s.Text, BackgroundColor: faultColor,
		})
		p.Boxes = append(p.Boxes, newBox(s.Start, s.End, s.To != history.Never))
	}
}

func newBox(from, to time.Duration, hasEnded bool) box {
	if to <= 0 {
		return box{}
	}

	b := box{From: fmt.Sprintf("%.6f s", from.Seconds()), To: "no end"}
	if hasEnded {
		b.To = fmt.Sprintf("%.6f s", to.Seconds())
	}
	return b
}

// label returns the text in the box of op.
func label(op history.Op) string {
	if op.Node == "" {
		return op.String()
	}
	return fmt.Sprintf("%s: %s", op.Node, op)
}

// write writes drawn, which is Porcupine's page, with the additions of p.
func (p *page) write(w io.Writer, drawn string) error {
	additions, err := json.Marshal(p) // it escapes "<"
	if err != nil {
		return err
	}

	// The page ends with its data, which may hold any text, and a call of render.
	call := strings.LastIndex(drawn, "render(data)")
	before, after := drawn[:call], drawn[call+len("render(data)"):]
	before = strings.Replace(before, "? i.toString() :", "? senkei.Rows[i] :", 1)
	before = strings.Replace(before, "realClients ? i :", "realClients ? senkei.Rows[i] :", 1)
	before = strings.Replace(before, "BOX_HEIGHT = 30", "BOX_HEIGHT = 42", 1) // room for the times
	before = strings.Replace(before, "= bbox.width +", "= Math.max(bbox.width, 140) +", 1)
	before = strings.Replace(before, "</style>", pageStyle+"</style>", 1)

	_, err = fmt.Fprintf(w, "%sconst senkei = %s%s%s", before, additions, pageScript, after)
	return err
}

const pageStyle = `
body { width: max-content }
header { position: sticky; left: 8px; width: calc(100vw - 40px); overflow-wrap: anywhere }
h1 { font-size: 1.1rem }
#legend { position: static }
#legend svg { max-width: 100% }
#canvas { margin-top: 10px }
.history-text { transform: translateY(-7px) }
.caption { font-size: 11px; text-anchor: middle }
.culprit { fill: #ffb3b3; stroke: #c00; stroke-width: 2 }
.linearization-invalid { stroke: #c00 }
`

// pageScript replaces the page's call of render.
const pageScript = `
data.Partitions[0].History.forEach((op, i) => {
  op.OriginalStart = senkei.Boxes[i].From || 'event ' + op.OriginalStart
  op.OriginalEnd = senkei.Boxes[i].To || 'event ' + op.OriginalEnd
  op.Metadata = Object.assign(document.createElement('b'), {textContent: senkei.Rows[op.ClientId]}).innerHTML
})
render(data)

const header = document.createElement('header')
header.appendChild(document.createElement('h1')).textContent = senkei.Headline
header.appendChild(document.createElement('p')).textContent = senkei.Summary
header.append(document.querySelector('#legend'))
document.body.prepend(header)

// A picture that is a little too wide shrinks to fit. A wider one scrolls, so its boxes repeat their clients.
const picture = document.querySelector('#canvas svg')
const width = picture.width.baseVal.value, height = picture.height.baseVal.value
const scale = header.offsetWidth / width, scrolls = scale < 0.6
if (scale < 1 && !scrolls) {
  svgattr(picture, {viewBox: [0, 0, width, height], width: width * scale, height: height * scale})
}

const elements = [...data.Partitions[0].History, ...data.Annotations]
document.querySelectorAll('.history-rect, .client-annotation-rect').forEach((rect, i) => {
  const {From, To, Note, IsCulprit} = senkei.Boxes[i]
  const client = scrolls && senkei.Rows[elements[i].ClientId]
  const x = rect.nextSibling.getAttribute('x'), y = rect.y.baseVal.value + 32
  const caption = svgadd(rect.parentNode, 'text', {x, y, class: 'caption'})
  caption.textContent = [client, From && From + ' – ' + To, Note].filter(Boolean).join(', ')
  rect.classList.toggle('culprit', IsCulprit)
})

const violation = document.querySelector('.culprit') ?? document.querySelector('.linearization-invalid.linearization-point')
addEventListener('load', () => violation?.scrollIntoView({inline: 'center', block: 'nearest'}))
`
