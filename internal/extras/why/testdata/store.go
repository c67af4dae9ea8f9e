// This is the store of rank_test.go, which never runs it. A test names a line by the word in its comment.
package main

func (n *node) entry(i int) entry {
	return n.log[i-n.base] // entry
}

func (n *node) isLeader() bool {
	n.mu.Lock() // isLeader
	defer n.mu.Unlock()
	return n.leads
}

func (n *node) save(name string) {
	f := create(name)
	f.Write(n.encode()) // save
	f.Sync()
	f.Close()
}

func (n *node) get(key string) string {
	if !n.isLeader() { // get
		return "not the leader"
	}
	n.reads++
	return n.values[key]
}

func (n *node) put(key, value string) {
	done := make(chan bool)
	n.log = append(n.log, entry{key, value, done})
	n.save("state") // putSaves
	<-done          // put
}

func (n *node) append(i int, e entry) {
	n.mu.Lock() // append
	defer n.mu.Unlock()
	if n.entry(i) != e { // appendReads
		n.conflicts++
		n.save("state") // appendSaves
	}
	n.heard++
}

func (n *node) apply() {
	for e := range n.committed { // idle
		n.mu.Lock() // applyLocks
		n.execute(e)
		n.applied.Wait() // applyWaits
		e.done <- true   // applySends
		n.mu.Unlock()
	}
}

func (n *node) execute(e entry) {
	n.values[e.key] = e.value
}

func (n *node) compact(i int) {
	n.mu.Lock() // compact
	defer n.mu.Unlock()
	n.trim(i)
	n.compactions++
	n.save("state")    // compactSaves
	n.save("snapshot") // compactSavesAgain
}

func (n *node) trim(i int) {
	n.log = n.log[i-n.base:]
}

func (n *node) elect() {
	n.mu.Lock() // elect
	defer n.mu.Unlock()
	n.term++
	n.votes = 1
	n.ask()
	n.wait()
}

func (n *node) load() {
	text := read("state") // load
	n.decode(text)
	n.check() // loadChecks
	n.start()
}

func (c *client) write(key, value string) {
	for c.tries = 0; ; c.tries++ {
		if c.call(key, value) { // retry
			return
		}
	}
}

func (n *node) saveState(state []byte) {
	n.mu.Lock() // saveState
	defer n.mu.Unlock()
	n.saved = state // saveStateSets
}

func (n *node) loadSaved() []byte {
	n.mu.Lock() // loadSaved
	defer n.mu.Unlock()
	return n.saved
}

func (n *node) forward(e entry) {
	n.forwards++
	for !n.next.send(e) { // forward
		n.failures++
		time.Sleep(time.Second) // forwardSleeps
	}
}

func (n *node) receive(e entry) {
	n.mu.Lock() // receive
	defer n.mu.Unlock()
	if e.index != n.expected { // receiveChecks
		n.early[e.index] = e
		return
	}
	n.expected++
	n.forward(e) // receiveForwards
}

func (n *node) serve(c conn) {
	defer c.Close()
	n.connections++
	for line := range c.lines { // serveReads
		n.requests++
		c.send(n.route(line)) // serve
	}
}

func (n *node) route(line string) string {
	switch verb(line) {
	case "GET":
		return n.read(line) // routeReads
	case "AppendEntries":
		return n.handleAppendEntries(line) // routeAppends
	}
	if verb(line) == "SET" {
		return n.set(line) // routeSets
	}
	return "unknown command"
}

func (n *node) read(key string) string {
	index := n.readIndex() // readAsks
	n.reads++
	n.await(index)
	return n.get(key) // readGets
}

func (n *node) readIndex() int {
	index := n.commitIndex
	n.confirmations++
	n.confirm() // readIndex
	return index
}

func (n *node) confirm() {
	acks := n.askAll()
	n.rounds++
	<-acks // confirm
	n.confirmed++
}

func (n *node) set(line string) string {
	e := parse(line)
	n.replicate(e)        // setReplicates
	n.put(e.key, e.value) // setPuts
	return "OK"
}

func (n *node) replicate(e entry) {
	next := len(n.log)
	for !n.sendFrom(next) { // replicate
		next--
	}
	n.commitIndex++
}

func (n *node) sendFrom(next int) bool {
	previous := next - 1
	e := n.entry(previous) // sendFrom
	n.sent++
	return n.peer.call(e) // sendFromCalls
}

func (n *node) handleAppendEntries(line string) string {
	m := parse(line)
	n.leader = m.leader
	n.log = n.log[:m.index]    // truncates
	n.append(m.index, m.entry) // appendEntries
	return "OK"
}

func (n *node) requestVote(candidate string) bool {
	n.mu.Lock() // requestVote
	defer n.mu.Unlock()
	n.votedFor = candidate
	return true
}

func (n *node) addMember(address string) {
	n.mu.Lock() // addMember
	defer n.mu.Unlock()
	n.members = append(n.members, address)
}

func (n *node) updateMetrics() {
	n.gauges.Set(n.term) // updateMetrics
	n.gauges.Set(n.reads)
	n.gauges.Set(n.sent)
	n.gauges.Set(n.rounds)
}

func (n *node) listen() {
	handle("/get", func(r request) {
		r.reply(n.lookUp(r.key)) // getRoute
	})
	handle("/put", func(r request) {
		n.put(r.key, r.value) // putRoute
	})
}

func (n *node) lookUp(key string) string {
	value, ok := n.values[key] // lookUp
	if !ok {
		return "absent"
	}
	return value
}
