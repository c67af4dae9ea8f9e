package blackbox

// pageBits sets how many candidates a candidateStore allocates at a time: 1<<pageBits.
const pageBits = 7

// candidateStore is the allocator for a search's candidate linearizations, which it identifies by index. It
// keeps each candidate together with its sets of open operations. It grows in fixed-size pages, so that it
// never moves what it holds. It must be reset before its first use.
type candidateStore struct {
	pages      []page
	opSetsSize int   // the number of words in one candidate's opSets
	size       int32 // the number of indices that have been handed out
	free       int32 // head of the list of released candidates
}

type page struct {
	candidates []candidate
	opSets     []uint64
}

func (s *candidateStore) at(id int32) *candidate {
	return &s.pages[id>>pageBits].candidates[id&(1<<pageBits-1)]
}

func (s *candidateStore) opSetsOf(id int32) opSets {
	return s.pages[id>>pageBits].opSets[int(id&(1<<pageBits-1))*s.opSetsSize:][:s.opSetsSize]
}

// add stores a copy of a candidate linearization and of its sets of open operations, and returns their index.
func (s *candidateStore) add(c *candidate, sets opSets) int32 {
	id := s.free
	if id == none {
		id = s.extend()
	} else {
		s.free = s.at(id).nextInList
	}
	*s.at(id) = *c
	copy(s.opSetsOf(id), sets)
	return id
}

// extend grows the store by one candidate, and returns the new index. It allocates a page if necessary.
func (s *candidateStore) extend() int32 {
	id := s.size
	s.size++
	if id&(1<<pageBits-1) != 0 {
		return id
	}
	if int(id>>pageBits) == len(s.pages) {
		s.pages = append(s.pages, page{candidates: make([]candidate, 1<<pageBits)})
	}
	if p, words := &s.pages[id>>pageBits], s.opSetsSize<<pageBits; len(p.opSets) < words {
		p.opSets = make([]uint64, words)
	}
	return id
}

// release frees the candidate with the given index, so that add can reuse the index.
func (s *candidateStore) release(id int32) {
	*s.at(id), s.free = candidate{nextInList: s.free, lastNode: none}, id
}

// reset empties the store, but keeps its memory for reuse.
func (s *candidateStore) reset() {
	for id := range s.size {
		s.at(id).state = nil
	}
	s.size, s.free = 0, none
}
