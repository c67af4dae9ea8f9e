package main

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/nats-io/nats.go/jetstream"
)

// keys is the number of subjects in a stream.
const keys = 4

// limits raises a stream's limit whenever it is reached, so that the stream never has a reason to discard a message.
type limits struct {
	*stream
	limit   *int64 // in the stream's config
	granted int64  // the highest acknowledged limit
	// isFinal is set once an update has failed. It may yet take effect, and would then undo any later one.
	isFinal bool
}

func newLimits(c *client) feature {
	l := &limits{stream: c.newStream("LIMITS"), granted: 5 + c.rng.Int64N(40)}
	l.limit = &l.config.MaxMsgs
	if c.oneIn(2) {
		l.limit = &l.config.MaxMsgsPerSubject
	}
	*l.limit = l.granted
	return l
}

func (l *limits) step() error {
	if int64(l.sent) < l.granted {
		return l.publish(0)
	}

	if !l.isFinal {
		*l.limit *= 2
	}
	if *l.limit == l.granted {
		return nil
	}
	if _, err := l.js.UpdateStream(ctx, l.config); err != nil {
		l.isFinal = true
		return fmt.Errorf("raise the limit to %d: %w", *l.limit, err)
	}
	l.granted = *l.limit
	l.log.Printf("raised the limit to %d", l.granted)
	return nil
}

func (l *limits) verify() {
	eventually("a stream within its limits keeps its messages", func() error { return l.checkKept(l.handle) })
	eventually("the replicas of a stream within its limits agree", l.compareReplicas)
}

// removals deletes single messages, purges the oldest ones, and repeats messages.
type removals struct {
	*stream
	removed []uint64 // the sequences whose removal was acknowledged
}

func newRemovals(c *client) feature { return &removals{stream: c.newStream("REMOVALS")} }

func (r *removals) step() error {
	seqs := slices.Sorted(maps.Keys(r.kept))
	if len(seqs) == 0 || !r.oneIn(4) {
		return r.publish(r.rng.IntN(keys))
	}

	i := r.rng.IntN(len(seqs))
	switch r.rng.IntN(5) {
	case 0:
		return r.noteRemoval("purge", seqs[:i+1], r.handle.Purge(ctx, jetstream.WithPurgeSequence(seqs[i]+1)))
	case 1, 2:
		return r.noteRemoval("delete", seqs[i:i+1], r.handle.DeleteMsg(ctx, seqs[i]))
	}
	return r.repeat(seqs[i])
}

// noteRemoval updates the model after a request to remove messages, which has ended with err.
func (r *removals) noteRemoval(verb string, seqs []uint64, err error) error {
	for _, seq := range seqs {
		delete(r.kept, seq)
	}
	if err != nil {
		return fmt.Errorf("%s %v: %w", verb, seqs, err)
	}

	r.log.Printf("%sd %v", verb, seqs)
	r.removed = append(r.removed, seqs...)
	return nil
}

// repeat publishes a kept message again, with the same ID.
func (r *removals) repeat(seq uint64) error {
	body := r.kept[seq]
	ack, err := r.js.Publish(ctx, r.subject(0), []byte(body), jetstream.WithMsgID(body))
	if err != nil {
		return fmt.Errorf("repeat %s: %w", body, err)
	}
	always(ack.Sequence == seq, "a repeated message is stored once", "%s is both %d and %d", body, seq, ack.Sequence)
	return nil
}

func (r *removals) verify() {
	eventually("a removed message stays away", func() error {
		for _, seq := range r.removed {
			_, err := r.handle.GetMsg(ctx, seq)
			if err == nil {
				return mismatchf("message %d is back", seq)
			}
			if !errors.Is(err, jetstream.ErrMsgNotFound) {
				return err
			}
		}
		return nil
	})
	r.stream.verify()
}

// consumer pulls and acknowledges the messages of a stream, under any policy of retention. The stream's kept messages
// are those that it has not tried to acknowledge.
type consumer struct {
	*stream
	puller jetstream.Consumer
}

func newConsumer(c *client) feature {
	policies := []jetstream.RetentionPolicy{jetstream.LimitsPolicy, jetstream.InterestPolicy, jetstream.WorkQueuePolicy}
	s := c.newStream("JOBS")
	s.config.Retention = policies[c.rng.IntN(len(policies))]
	c.log.Printf("the retention is %v", s.config.Retention)
	return &consumer{stream: s}
}

func (c *consumer) setUp() (err error) {
	if err := c.stream.setUp(); err != nil {
		return err
	}
	c.puller, err = c.handle.CreateOrUpdateConsumer(ctx, jetstream.ConsumerConfig{Durable: "worker", AckWait: 3 * time.Second})
	return err
}

func (c *consumer) step() error {
	if !c.oneIn(3) {
		return c.publish(c.rng.IntN(keys))
	}
	return c.pull(4, c.oneIn(4))
}

// pull fetches up to n messages, and acknowledges them unless they are to be delivered again.
func (c *consumer) pull(n int, abandon bool) error {
	batch, err := c.puller.Fetch(n, jetstream.FetchMaxWait(stepInterval))
	if err != nil {
		return fmt.Errorf("fetch: %w", err)
	}

	for message := range batch.Messages() {
		metadata, err := message.Metadata()
		if err != nil {
			return err
		}
		seq, body := metadata.Sequence.Stream, string(message.Data())
		c.log.Printf("got %s as %d; abandoned: %t", body, seq, abandon)

		if want, ok := c.kept[seq]; ok {
			always(body == want, "a consumer gets the message that was published", "%d is %s, not %s", seq, body, want)
		}
		if !abandon {
			delete(c.kept, seq)
			_ = message.Ack() // if this is lost, the message comes again
		}
	}
	return batch.Error()
}

func (c *consumer) verify() {
	eventually("a message is delivered until it is acknowledged", func() error {
		if err := c.pull(c.sent+1, false); err != nil || len(c.kept) == 0 {
			return err
		}
		return mismatchf("these never came: %v", slices.Sorted(maps.Keys(c.kept)))
	})
	c.stream.verify()
}

// compareAndSet updates keys as a key-value bucket does: each message names the sequence of the one that it replaces.
type compareAndSet struct {
	*stream
	revisions [keys]uint64 // the latest acknowledged sequence of each key
}

func newCompareAndSet(c *client) feature {
	s := c.newStream("KEYS")
	s.config.MaxMsgsPerSubject = 1 + c.rng.Int64N(3)
	return &compareAndSet{stream: s}
}

// revision reads the sequence of a key's last message, which is 0 if it has none.
func (c *compareAndSet) revision(key int) (uint64, error) {
	message, err := c.handle.GetLastMsgForSubject(ctx, c.subject(key))
	if errors.Is(err, jetstream.ErrMsgNotFound) {
		return 0, nil
	}
	if err != nil {
		return 0, fmt.Errorf("read key %d: %w", key, err)
	}
	return message.Sequence, nil
}

func (c *compareAndSet) step() error {
	key, isStale := c.rng.IntN(keys), c.oneIn(5)
	expected, err := c.revision(key)
	if err != nil {
		return err
	}
	if isStale {
		expected /= 2
	}

	if err := c.publish(key, jetstream.WithExpectLastSequencePerSubject(expected)); err != nil {
		return err
	}
	always(expected >= c.revisions[key], "an update of an old revision is refused",
		"key %d was at %d, but an update of %d succeeded", key, c.revisions[key], expected)
	c.revisions[key] = c.lastSeq
	return nil
}

func (c *compareAndSet) verify() {
	eventually("a key keeps its latest revision", func() error {
		for key, acknowledged := range c.revisions {
			found, err := c.revision(key)
			if err != nil {
				return err
			}
			if found < acknowledged {
				return mismatchf("key %d is at %d, after %d", key, found, acknowledged)
			}
		}
		return nil
	})

	clear(c.kept) // newer revisions have replaced most
	c.stream.verify()
}

// mirror publishes to a stream that another one mirrors.
type mirror struct {
	*stream
	copy *stream
}

func newMirror(c *client) feature {
	m := &mirror{stream: c.newStream("ORIGIN"), copy: c.newStream("MIRROR")}
	m.copy.config.Subjects, m.copy.config.Duplicates = nil, 0
	m.copy.config.Mirror = &jetstream.StreamSource{Name: m.config.Name}
	return m
}

func (m *mirror) setUp() error { return errors.Join(m.stream.setUp(), m.copy.setUp()) }

func (m *mirror) step() error { return m.publish(m.rng.IntN(keys)) }

func (m *mirror) verify() {
	m.stream.verify()
	eventually("a mirror catches up", func() error { return m.checkKept(m.copy.handle) })
	eventually("the replicas of a mirror agree", m.copy.compareReplicas)
}

// lifecycle creates and deletes streams. It uses a name again only if its creation and its deletion were answered.
type lifecycle struct {
	*client
	names   int // how many it has used
	live    []*stream
	deleted []string
}

func newLifecycle(c *client) feature { return &lifecycle{client: c} }

func (l *lifecycle) setUp() error { return nil }

func (l *lifecycle) step() error {
	time.Sleep(2 * stepInterval) // each stream is a Raft group, which is costly to start
	switch {
	case len(l.live) < 2:
		return l.create()
	case l.oneIn(4):
		return l.deleteOldest()
	}
	return l.live[l.rng.IntN(len(l.live))].publish(0)
}

func (l *lifecycle) create() error {
	l.names++
	name := fmt.Sprint("S", l.names)
	if l.oneIn(2) && len(l.deleted) > 0 {
		name, l.deleted = l.deleted[0], l.deleted[1:]
	}

	s := l.newStream(name)
	s.prefix = fmt.Sprint("m", l.names, "-")
	if err := s.setUp(); err != nil {
		return err
	}
	l.live = append(l.live, s)
	return nil
}

func (l *lifecycle) deleteOldest() error {
	s := l.live[0]
	l.live = l.live[1:]
	if err := l.js.DeleteStream(ctx, s.config.Name); err != nil {
		return fmt.Errorf("delete %s: %w", s.config.Name, err)
	}
	l.log.Printf("deleted %s", s.config.Name)
	l.deleted = append(l.deleted, s.config.Name)
	return nil
}

func (l *lifecycle) verify() {
	eventually("a deleted stream stays away", func() error {
		for _, name := range l.deleted {
			_, err := l.js.Stream(ctx, name)
			if err == nil {
				return mismatchf("%s is back", name)
			}
			if !errors.Is(err, jetstream.ErrStreamNotFound) {
				return err
			}
		}
		return nil
	})
	for _, s := range l.live {
		s.verify()
	}
}
