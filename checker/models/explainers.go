package models

import (
	"senkei/history"
)

// This file gives each model the two methods through which a checker gets its explanations. Explain is that of
// model.Explainer. Narrate also returns the operations that the sentences name, so that a report can draw them. A model
// whose sentences always name just the essential operations has no Narrate.

// parts returns the sentences and the operations of n, which may be nil.
func (n *narrative) parts() (sentences []string, named []history.Op) {
	if n == nil {
		return nil, nil
	}
	return n.sentences, n.named
}

func (n *narrative) text() []string {
	sentences, _ := n.parts()
	return sentences
}

// Explain implements model.Explainer.
func (m Bank) Explain(ops, essential []history.Op, culprit history.Op) []string {
	return m.narrate(ops, essential, culprit).text()
}

// Narrate is like Explain, but also returns the operations that the sentences name.
func (m Bank) Narrate(ops, essential []history.Op, culprit history.Op) ([]string, []history.Op) {
	return m.narrate(ops, essential, culprit).parts()
}

// Explain implements model.Explainer.
func (m Counter) Explain(ops, essential []history.Op, culprit history.Op) []string {
	return m.narrate(ops, essential, culprit).text()
}

// Narrate is like Explain, but also returns the operations that the sentences name.
func (m Counter) Narrate(ops, essential []history.Op, culprit history.Op) ([]string, []history.Op) {
	return m.narrate(ops, essential, culprit).parts()
}

// Explain implements model.Explainer.
func (m FIFOQueue) Explain(ops, essential []history.Op, culprit history.Op) []string {
	return m.narrate(ops, essential, culprit).text()
}

// Narrate is like Explain, but also returns the operations that the sentences name.
func (m FIFOQueue) Narrate(ops, essential []history.Op, culprit history.Op) ([]string, []history.Op) {
	return m.narrate(ops, essential, culprit).parts()
}

// Explain implements model.Explainer.
func (m FencedLock) Explain(ops, essential []history.Op, culprit history.Op) []string {
	return m.narrate(ops, essential, culprit).text()
}

// Explain implements model.Explainer.
func (m IDs) Explain(ops, essential []history.Op, culprit history.Op) []string {
	return m.narrate(ops, essential, culprit).text()
}

// Narrate is like Explain, but also returns the operations that the sentences name.
func (m IDs) Narrate(ops, essential []history.Op, culprit history.Op) ([]string, []history.Op) {
	return m.narrate(ops, essential, culprit).parts()
}

// Explain implements model.Explainer.
func (m KV) Explain(ops, essential []history.Op, culprit history.Op) []string {
	return m.narrate(ops, essential, culprit).text()
}

// Narrate is like Explain, but also returns the operations that the sentences name.
func (m KV) Narrate(ops, essential []history.Op, culprit history.Op) ([]string, []history.Op) {
	return m.narrate(ops, essential, culprit).parts()
}

// Explain implements model.Explainer.
func (m Lease) Explain(ops, essential []history.Op, culprit history.Op) []string {
	return m.narrate(ops, essential, culprit).text()
}

// Explain implements model.Explainer.
func (m List) Explain(ops, essential []history.Op, culprit history.Op) []string {
	return m.narrate(ops, essential, culprit).text()
}

// Narrate is like Explain, but also returns the operations that the sentences name.
func (m List) Narrate(ops, essential []history.Op, culprit history.Op) ([]string, []history.Op) {
	return m.narrate(ops, essential, culprit).parts()
}

// Explain implements model.Explainer.
func (m Log) Explain(ops, essential []history.Op, culprit history.Op) []string {
	return m.narrate(ops, essential, culprit).text()
}

// Narrate is like Explain, but also returns the operations that the sentences name.
func (m Log) Narrate(ops, essential []history.Op, culprit history.Op) ([]string, []history.Op) {
	return m.narrate(ops, essential, culprit).parts()
}

// Explain implements model.Explainer.
func (m Mutex) Explain(ops, essential []history.Op, culprit history.Op) []string {
	return m.narrate(ops, essential, culprit).text()
}

// Explain implements model.Explainer.
func (m OwnedMutex) Explain(ops, essential []history.Op, culprit history.Op) []string {
	return m.narrate(ops, essential, culprit).text()
}

// Explain implements model.Explainer.
func (m PriorityQueue) Explain(ops, essential []history.Op, culprit history.Op) []string {
	return m.narrate(ops, essential, culprit).text()
}

// Narrate is like Explain, but also returns the operations that the sentences name.
func (m PriorityQueue) Narrate(ops, essential []history.Op, culprit history.Op) ([]string, []history.Op) {
	return m.narrate(ops, essential, culprit).parts()
}

// Explain implements model.Explainer.
func (m Register) Explain(ops, essential []history.Op, culprit history.Op) []string {
	return m.narrate(ops, essential, culprit).text()
}

// Narrate is like Explain, but also returns the operations that the sentences name.
func (m Register) Narrate(ops, essential []history.Op, culprit history.Op) ([]string, []history.Op) {
	return m.narrate(ops, essential, culprit).parts()
}

// Explain implements model.Explainer.
func (m Semaphore) Explain(ops, essential []history.Op, culprit history.Op) []string {
	return m.narrate(ops, essential, culprit).text()
}

// Explain implements model.Explainer.
func (m Set) Explain(ops, essential []history.Op, culprit history.Op) []string {
	return m.narrate(ops, essential, culprit).text()
}

// Narrate is like Explain, but also returns the operations that the sentences name.
func (m Set) Narrate(ops, essential []history.Op, culprit history.Op) ([]string, []history.Op) {
	return m.narrate(ops, essential, culprit).parts()
}

// Explain implements model.Explainer.
func (m Stack) Explain(ops, essential []history.Op, culprit history.Op) []string {
	return m.narrate(ops, essential, culprit).text()
}

// Narrate is like Explain, but also returns the operations that the sentences name.
func (m Stack) Narrate(ops, essential []history.Op, culprit history.Op) ([]string, []history.Op) {
	return m.narrate(ops, essential, culprit).parts()
}

// Explain implements model.Explainer.
func (m UnorderedQueue) Explain(ops, essential []history.Op, culprit history.Op) []string {
	return m.narrate(ops, essential, culprit).text()
}

// Narrate is like Explain, but also returns the operations that the sentences name.
func (m UnorderedQueue) Narrate(ops, essential []history.Op, culprit history.Op) ([]string, []history.Op) {
	return m.narrate(ops, essential, culprit).parts()
}

// Explain implements model.Explainer.
func (m VersionedRegister) Explain(ops, essential []history.Op, culprit history.Op) []string {
	return m.narrate(ops, essential, culprit).text()
}

// Narrate is like Explain, but also returns the operations that the sentences name.
func (m VersionedRegister) Narrate(ops, essential []history.Op, culprit history.Op) ([]string, []history.Op) {
	return m.narrate(ops, essential, culprit).parts()
}

// Explain implements model.Explainer.
func (m WatchedRegister) Explain(ops, essential []history.Op, culprit history.Op) []string {
	return m.narrate(ops, essential, culprit).text()
}

// Narrate is like Explain, but also returns the operations that the sentences name.
func (m WatchedRegister) Narrate(ops, essential []history.Op, culprit history.Op) ([]string, []history.Op) {
	return m.narrate(ops, essential, culprit).parts()
}
