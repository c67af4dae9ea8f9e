//go:build linux && (amd64 || arm64) && !portable

package designs

import (
	"fmt"
	"hash/crc32"
	"strings"
)

// A defect is a value of the store's flag -defect. Its fields say whose promise it breaks. Every design promises
// linearizability, and to recover after the faults. Those that elect a leader also promise that a majority serves.
type defect struct {
	name                        string
	breaksElecting, breaksFixed bool
}

var defects = []defect{
	{name: "none"},
	{name: "no-disk", breaksElecting: true, breaksFixed: true},
	{name: "follower-reads", breaksElecting: true, breaksFixed: true},
	{name: "deleted-return", breaksElecting: true, breaksFixed: true},

	// Once too many followers have missed an entry, no write succeeds again.
	{name: "no-catch-up", breaksElecting: true, breaksFixed: true},

	// A fixed primary is never deposed, and has every write on its own disk.
	{name: "leader-reads", breaksElecting: true},
	{name: "commits-alone", breaksElecting: true},

	// The store serves again when all nodes are back.
	{name: "all-must-ack", breaksElecting: true},
}

const fixedDesign = "fixed"

var (
	electingDesigns  = []string{"forward", "redirect", "refuse"}
	electionTimeouts = []string{"300ms", "2s", "8s"}
)

// A cell is a store with its description.
type cell struct {
	defect    defect
	design    string
	election  string // the timeout; empty for a fixed primary
	hasLeader bool   // whether the description has the field leader
	nodes     int
}

func allCells() []cell {
	designs := []cell{{design: fixedDesign}}
	for _, design := range electingDesigns {
		for _, election := range electionTimeouts {
			designs = append(designs, cell{design: design, election: election})
		}
	}

	var cells []cell
	for _, d := range defects {
		for _, c := range designs {
			for _, nodes := range []int{3, 5} {
				for _, hasLeader := range []bool{true, false} {
					c.defect, c.nodes, c.hasLeader = d, nodes, hasLeader
					cells = append(cells, c)
				}
			}
		}
	}
	return cells
}

func (c cell) breaksPromise() bool {
	if c.design == fixedDesign {
		return c.defect.breaksFixed
	}
	return c.defect.breaksElecting
}

// traits returns the cell's position along each axis of the table.
func (c cell) traits() []string {
	traits := []string{c.defect.name, c.design}
	if c.election != "" {
		traits = append(traits, c.election)
	}

	description := "plain"
	if c.hasLeader {
		description = "with-leader"
	}
	return append(traits, description, fmt.Sprint(c.nodes, "-nodes"))
}

func (c cell) String() string { return strings.Join(c.traits(), ",") }

// args returns the arguments of "senkei run" that choose the cell.
func (c cell) args() []string {
	description := plainDescription
	if c.hasLeader {
		description = leaderDescription
	}

	args := []string{description, fmt.Sprint("--nodes=", c.nodes), "--set=design=" + c.design, "--set=defect=" + c.defect.name}
	if c.election != "" {
		args = append(args, "--set=election="+c.election)
	}
	if c.design == "refuse" && c.hasLeader {
		args = append(args, "--set=clients_of=leader") // as the guide advises
	}
	return args
}

// runSeed derives the seed of the cell's run from that of the table. With a shared seed, all cells would get much the
// same faults.
func (c cell) runSeed(seed uint64) uint32 {
	return crc32.ChecksumIEEE(fmt.Append(nil, c, seed))
}
