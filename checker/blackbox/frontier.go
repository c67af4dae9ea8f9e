package blackbox

// frontier decides which candidate linearization the search extends next. The choice affects only speed and
// memory, never the verdict.
//
// There is one queue for each return of the history. A candidate that has got as far as return 100 normally
// waits in queue 100. The search takes work from both ends:
//
//   - Taking from the highest queue is a depth-first search. It finds most linearizations quickly.
//   - Taking from the lowest queue is a breadth-first search. It drops redundant candidates before any time
//     is spent on them, and frees the memory of the returns that it has finished.
//
// The two share their candidates, so neither repeats the other's work.
type frontier struct {
	lowestQueue, highestQueue int32 // all queues outside this range are empty
	queued                    int   // the number of candidates in all queues
	sinceProgress             int   // candidates dequeued since any search last got further in the history
	isBreadthFirst            bool  // whether the candidate being extended came from the lowest queue
	// knownLegal is a return that another search has reached. A depth-first search has nothing to discover before it,
	// and would only fill the memory with candidates.
	knownLegal int32
}

const (
	// reorderingPenalty makes the depth-first search put off unlikely linearizations. Operations mostly take
	// effect in the order of their returns. Each time a candidate linearization departs from that order, it
	// is queued as if it were this many returns further back in the history. The depth-first search prefers
	// the candidates that are furthest along, so it tries one reordering in many places before it tries many
	// in one place.
	reorderingPenalty = 12
	// staleReorderings is how many reorderings it counts as to run an operation that timed out long ago.
	staleReorderings = 8
	// reorderingsMax is the most reorderings for which one candidate linearization is penalized.
	reorderingsMax = 64
	// depthFirstLimit is how many candidate linearizations the depth-first search may try without getting
	// further in the history. After that, it must alternate with the breadth-first search.
	depthFirstLimit = 1 << 10
	// batchSize is how many candidate linearizations the depth-first or the breadth-first search tries in a
	// row when the two alternate. Switching less often improves memory locality.
	batchSize = 1 << 7
	// These constants divide the time between depth-first and breadth-first search. Breadth-first search must
	// extend every candidate linearization at one return before it moves to the next return, so it pays off
	// only if there are few of them:
	//   - With up to 64 candidates, it gets 15 of every 16 batches of work.
	//   - With up to 512, it gets half.
	//   - With more, it gets only 1 of every 32.
	fewCandidates       = 1 << 6
	fewCandidatesCycle  = 16
	manyCandidates      = 1 << 9
	manyCandidatesCycle = 32
)

// enqueue queues a candidate linearization so that the search will extend it. During depth-first search, a
// candidate that departs from the order of the returns goes into a lower queue, where it waits longer.
func (s *search) enqueue(id int32) {
	c := s.candidates.at(id)
	at := c.nextReturn
	if !s.isBreadthFirst {
		reorderings := int32(c.reorderings)
		switch c.stage {
		case otherOpsNext: // its next extension will be a reordering too
			reorderings++
		case staleOpsNext:
			reorderings += staleReorderings
		}
		at = max(s.lowestQueue, at-reorderingPenalty*reorderings)
	}
	point := &s.points[at]
	c.nextInQueue = none
	if point.queueHead == none {
		point.queueHead = id
	} else {
		s.candidates.at(point.queueTail).nextInQueue = id
	}
	point.queueTail = id
	s.highestQueue = max(s.highestQueue, at)
	s.queued++
}

// dequeue removes and returns the candidate linearization to extend next. At least one must be queued.
func (s *search) dequeue() int32 {
	s.sinceProgress++
	s.isBreadthFirst = s.isCatchingUp() || s.sinceProgress > depthFirstLimit && s.isBreadthFirstsTurn()
	if !s.isBreadthFirst {
		for s.points[s.highestQueue].queueHead == none {
			s.highestQueue--
		}
		return s.pop(s.highestQueue)
	}
	for {
		s.freeFinishedReturns()
		id := s.pop(s.lowestQueue)
		if s.candidates.at(id).nextReturn == s.lowestQueue {
			if s.usesCache() {
				s.cache.fit(s.points[s.lowestQueue].count, s.work)
			}
			return id
		}
		s.enqueue(id) // it was only here as a penalty, so move it to the queue of its own return
	}
}

// pop removes and returns the oldest candidate in queue number "at". That queue must not be empty.
func (s *search) pop(at int32) int32 {
	point := &s.points[at]
	id := point.queueHead
	point.queueHead = s.candidates.at(id).nextInQueue
	s.queued--
	return id
}

// isCatchingUp reports whether the search is short of s.knownLegal, and can get there breadth-first.
func (s *search) isCatchingUp() bool {
	return s.furthestReturn() < s.knownLegal && s.points[s.lowestQueue].count <= manyCandidates
}

// isBreadthFirstsTurn reports whether the next candidate linearization should come from the lowest queue
// (breadth-first search) rather than from the highest (depth-first search).
func (s *search) isBreadthFirstsTurn() bool {
	point, batches := &s.points[s.lowestQueue], s.sinceProgress/batchSize
	switch {
	case point.count <= fewCandidates:
		return batches%fewCandidatesCycle != 0
	case point.count <= manyCandidates || point.lateOpsCalled > 0:
		// Breadth-first search also gets half of the time, however many candidates there are, once an
		// operation that probably timed out is open. It tends to reach each state with fewer such operations.
		// Its candidates then make those of the depth-first search redundant, which saves the work of
		// extending them.
		return batches%2 == 0
	default:
		return batches%manyCandidatesCycle == 0
	}
}

// freeFinishedReturns moves s.lowestQueue up to the first queue that is not empty, and frees the candidate
// linearizations that are stored at earlier returns. Some queue must have work.
//
// Stored candidates are kept only to be compared with new ones. Suppose that queues 0 to 4 are empty. A
// candidate at return n waits in queue n or lower, so all waiting candidates are at return 5 or later.
// Candidates only move forward, so no new one can appear at returns 0 to 4.
func (s *search) freeFinishedReturns() {
	for ; s.points[s.lowestQueue].queueHead == none; s.lowestQueue++ {
		point := &s.points[s.lowestQueue]
		s.eachCandidate(point, s.candidates.release)
		point.first, point.buckets = none, nil
	}
}
