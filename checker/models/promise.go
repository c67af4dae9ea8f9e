package models

const (
	lockPromise = "no lock was held twice"
	// The wording is "was found" on purpose. A valid history does not prove that no element was lost, because
	// a loss shows only if a later operation looks for the element.
	collectionPromise = "no lost or repeated element was found"
)

// Each Promise method returns a phrase that tells the user what it means for a history to pass the check, such
// as "no lock was held twice". See model.Promiser.

func (Mutex) Promise() string          { return lockPromise }
func (OwnedMutex) Promise() string     { return lockPromise }
func (FencedLock) Promise() string     { return lockPromise }
func (Lease) Promise() string          { return "no token was given twice" }
func (Semaphore) Promise() string      { return "no permit was held twice" }
func (FIFOQueue) Promise() string      { return collectionPromise }
func (UnorderedQueue) Promise() string { return collectionPromise }
func (PriorityQueue) Promise() string  { return collectionPromise }
func (Stack) Promise() string          { return collectionPromise }
func (IDs) Promise() string            { return "no name was given twice" }
