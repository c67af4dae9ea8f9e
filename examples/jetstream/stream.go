package main

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/nats-io/nats.go/jetstream"
)

// stream is a replicated stream with one publisher, and the model of its contents.
type stream struct {
	*client
	config jetstream.StreamConfig
	handle jetstream.Stream

	prefix  string            // of its messages, which must differ from late ones for an earlier stream of the same name
	sent    int               // the number of distinct messages, whether or not they were acknowledged
	lastSeq uint64            // the highest acknowledged sequence
	kept    map[uint64]string // by sequence: the acknowledged messages that nobody has tried to remove
}

func (c *client) newStream(name string) *stream {
	config := jetstream.StreamConfig{
		Name: name, Subjects: []string{name + ".*"}, Replicas: min(len(c.nodes), 3),
		Duplicates: 10_000 * time.Hour, // no jump of a clock ends this window
	}
	return &stream{client: c, config: config, prefix: "m", kept: map[uint64]string{}}
}

func (s *stream) setUp() (err error) {
	if s.handle, err = s.js.CreateStream(ctx, s.config); err != nil {
		return fmt.Errorf("create %s: %w", s.config.Name, err)
	}
	s.log.Printf("created %s", s.config.Name)
	return nil
}

// subject returns the stream's subject for a key.
func (s *stream) subject(key int) string { return fmt.Sprint(s.config.Name, ".", key) }

// publish sends a new message, whose body is also its ID.
func (s *stream) publish(key int, options ...jetstream.PublishOpt) error {
	s.sent++
	body := fmt.Sprint(s.prefix, s.sent)
	ack, err := s.js.Publish(ctx, s.subject(key), []byte(body), append(options, jetstream.WithMsgID(body))...)
	if err != nil {
		return fmt.Errorf("publish %s: %w", body, err)
	}
	s.log.Printf("published %s to %s as %d", body, s.subject(key), ack.Sequence)

	always(ack.Sequence > s.lastSeq, "sequences rise", "%s gave %d to %s, after %d", s.config.Name, ack.Sequence, body, s.lastSeq)
	s.lastSeq = ack.Sequence
	s.kept[ack.Sequence] = body
	return nil
}

// checkKept returns an error unless a stream has all the kept messages.
func (s *stream) checkKept(in jetstream.Stream) error {
	name := in.CachedInfo().Config.Name
	for _, seq := range slices.Sorted(maps.Keys(s.kept)) {
		message, err := in.GetMsg(ctx, seq)
		switch {
		case errors.Is(err, jetstream.ErrMsgNotFound):
			return mismatchf("%s lacks message %d of %d", name, seq, s.lastSeq)
		case err != nil:
			return fmt.Errorf("read %s: %w", name, err)
		case string(message.Data) != s.kept[seq]:
			return mismatchf("%s has %s as message %d, in place of %s", name, message.Data, seq, s.kept[seq])
		}
	}
	return nil
}

func (s *stream) verify() {
	eventually("an acknowledged message is kept", func() error { return s.checkKept(s.handle) })
	eventually("a stream accepts messages", func() error { return s.publish(0) })
	eventually("the replicas of a stream agree", s.compareReplicas)
}
