package linearizable

import (
	"math"

	"senkei/checker/linearizable/internal/zones"
	"senkei/checker/model"
	"senkei/history"
)

// Upper bounds on the memory that package zones uses.
const (
	ZonesBytesMax      = zones.BytesMax
	ZonesOrderBytesMax = zones.OrderBytesMax
)

// OrderByZones returns the linearization that zones find, if ops are legal.
func OrderByZones[S comparable](m model.Cell[S], ops []history.Op) (order []int, legal bool) {
	z := zones.New(m, ops)
	if _, legal, applies := z.Decide(math.MaxInt); !legal || !applies {
		return nil, false
	}
	return z.Linearization(), true
}
