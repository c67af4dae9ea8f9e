package serve

import "time"

// rateBucketsMax bounds the bars of the live chart. It must be even.
const rateBucketsMax = 240

// rateHistogram counts successful operations over the whole run. Its buckets double in width whenever the run
// outgrows them.
type rateHistogram struct {
	width  time.Duration
	counts []int
}

// extend makes room for the given time, and returns the index of its bucket.
func (h *rateHistogram) extend(at time.Duration) int {
	at = max(at, 0)
	for at/h.width >= rateBucketsMax {
		merged := make([]int, (len(h.counts)+1)/2)
		for i, n := range h.counts {
			merged[i/2] += n
		}
		h.width, h.counts = 2*h.width, merged
	}

	i := int(at / h.width)
	for len(h.counts) <= i {
		h.counts = append(h.counts, 0)
	}
	return i
}

// rates returns the operations per second of each bucket but the last, which is still filling.
func (h *rateHistogram) rates() []float64 {
	rates := []float64{}
	for _, n := range h.counts[:max(0, len(h.counts)-1)] {
		rates = append(rates, float64(n)/h.width.Seconds())
	}
	return rates
}
