package modelreport

import (
	"crypto/sha256"
	_ "embed"
	"encoding/base64"
	"fmt"
	"html/template"
	"io"
	"slices"
	"strconv"

	"senkei/checker/blackbox"
	"senkei/internal/base/textfmt"
)

var (
	//go:embed page.html
	pageHTML string
	//go:embed page.css
	pageCSS string
	//go:embed page.js
	pageJS string
)

const (
	// ordersShown limits the orders of one partition.
	ordersShown = 5
	// A state is shortened to its share of stateRunesTotal, but not to less than stateRunesMin. A model whose state
	// grows with the history would otherwise need a page of quadratic size.
	stateRunesTotal = 20_000_000
	stateRunesMin   = 200
)

// pageData is the input of page.js.
type pageData struct {
	Partitions  []partitionData  `json:"partitions"`
	Decisive    int              `json:"decisive"` // the partition to show first
	Annotations []annotationData `json:"annotations"`
	States      []string         `json:"states"` // without duplicates
	// Times holds every time of the history and the annotations, in order. They are texts, because JavaScript's
	// numbers cannot hold an int64.
	Times []string `json:"times"`
}

type partitionData struct {
	Verdict     string      `json:"verdict"`
	Explanation []string    `json:"explanation"`
	Ops         []spanData  `json:"ops"`
	Culprit     int         `json:"culprit"` // index in Ops, or -1
	Orders      []orderData `json:"orders"`
}

// spanData is an operation or an annotation. Start and End are indices into pageData.Times.
type spanData struct {
	Who   string `json:"who"`
	Text  string `json:"text"`
	Start int    `json:"start"`
	End   int    `json:"end"`
}

type annotationData struct {
	spanData
	Details    string `json:"details"`
	Color      string `json:"color"`
	Background string `json:"background"`
}

// orderData is a legal order. States[i] is the state after Ops[i], as an index into pageData.States.
type orderData struct {
	Ops    []int `json:"ops"`
	States []int `json:"states"`
}

// WriteHTML writes a page that needs no other file.
func (r Report) WriteHTML(w io.Writer) error {
	digest := sha256.Sum256([]byte(pageJS))
	err := template.Must(template.New("").Parse(pageHTML)).Execute(w, map[string]any{
		"Name":    r.Name,
		"Verdict": verdictNames[r.Result.Verdict],
		"Summary": textfmt.Capitalize(summaries[r.Result.Verdict]),
		"Data":    r.pageData(),
		"Style":   template.CSS(pageCSS),
		"Script":  template.JS(pageJS),
		"Digest":  base64.StdEncoding.EncodeToString(digest[:]),
	})
	if err != nil {
		return fmt.Errorf("write the report: %w", err)
	}
	return nil
}

func (r Report) pageData() pageData {
	var times []int64
	for _, p := range r.Result.Partitions {
		for _, op := range p.Ops {
			times = append(times, op.Call, op.Return)
		}
	}
	states := stateTable{model: r.Model, runesMax: max(stateRunesMin, stateRunesTotal/max(1, len(times)/2))}
	for _, a := range r.Annotations {
		times = append(times, a.Start, max(a.Start, a.End))
	}
	slices.Sort(times)
	times = slices.Compact(times)
	span := func(client int, text string, start, end int64) spanData {
		s := spanData{Who: "client " + strconv.Itoa(client), Text: text}
		s.Start, _ = slices.BinarySearch(times, start)
		s.End, _ = slices.BinarySearch(times, max(start, end))
		return s
	}

	data := pageData{Decisive: r.decisive()}
	for _, t := range times {
		data.Times = append(data.Times, timeText(t))
	}
	for i, p := range r.Result.Partitions {
		part := partitionData{Verdict: verdictNames[p.Verdict], Explanation: r.explain(i), Culprit: -1}
		for _, op := range p.Ops {
			part.Ops = append(part.Ops, span(op.ClientId, r.Model.OperationText(op), op.Call, op.Return))
		}
		if p.Violation != nil {
			part.Culprit = p.Violation.Culprit
		}
		part.Orders = states.describeOrders(&p)
		data.Partitions = append(data.Partitions, part)
	}
	for _, a := range r.Annotations {
		s := span(a.ClientId, a.Description, a.Start, a.End)
		if a.Tag != "" {
			s.Who = a.Tag
		}
		data.Annotations = append(data.Annotations, annotationData{s, a.Details, a.TextColor, a.BackgroundColor})
	}
	data.States = states.texts
	return data
}

// stateTable numbers the descriptions of states.
type stateTable struct {
	model    *blackbox.Model
	runesMax int
	texts    []string
	indices  map[string]int
}

func (t *stateTable) indexOf(state any) int {
	text := textfmt.Shorten(t.model.StateText(state), t.runesMax)
	i, known := t.indices[text]
	if !known {
		if t.indices == nil {
			t.indices = map[string]int{}
		}
		i = len(t.texts)
		t.indices[text], t.texts = i, append(t.texts, text)
	}
	return i
}

// describeOrders returns the orders to show for a partition. The one that explains its violation comes first.
func (t *stateTable) describeOrders(p *blackbox.Partition) (described []orderData) {
	orders := p.Linearizations()
	if v := p.Violation; v != nil {
		orders = slices.DeleteFunc(orders, func(order []int) bool { return slices.Equal(order, v.Order) })
		orders = slices.Insert(orders, 0, v.Order)
	}
	for _, order := range orders[:min(len(orders), ordersShown)] {
		var states []int
		t.model.States(p.Ops, order, func(state any) { states = append(states, t.indexOf(state)) })
		described = append(described, orderData{order[:len(states)], states})
	}
	return described
}
