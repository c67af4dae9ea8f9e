package models

import (
	"context"

	"senkei/checker/models/internal/appendlog"
	"senkei/checker/models/internal/growonly"
	"senkei/checker/models/internal/kv"
	"senkei/checker/models/internal/lock"
	"senkei/checker/models/internal/queue"
	"senkei/checker/models/internal/register"
	"senkei/checker/models/internal/sum"
	"senkei/checker/models/internal/txnstore"
	"senkei/checker/models/internal/uniqueid"
	"senkei/checker/models/internal/versioned"
	"senkei/history"
)

// This file gives each model the two methods through which a checker gets its explanations. Explain is that of
// model.Explainer. Narrate also returns the operations that the sentences name, so that a report can draw them. A model
// whose sentences always name just the essential operations has no Narrate.

// Explain implements model.Explainer.
func (Bank) Explain(ops, essential []history.Op, culprit history.Op) []string {
	return sum.ExplainBank(ops, essential, totalBalance).Sentences()
}

// Narrate is like Explain, but also returns the operations that the sentences name.
func (Bank) Narrate(ops, essential []history.Op, culprit history.Op) ([]string, []history.Op) {
	return sum.ExplainBank(ops, essential, totalBalance).Parts()
}

// Explain implements model.Explainer.
func (Counter) Explain(ops, essential []history.Op, culprit history.Op) []string {
	return sum.ExplainCounter(ops, essential).Sentences()
}

// Narrate is like Explain, but also returns the operations that the sentences name.
func (Counter) Narrate(ops, essential []history.Op, culprit history.Op) ([]string, []history.Op) {
	return sum.ExplainCounter(ops, essential).Parts()
}

// Explain implements model.Explainer.
func (FIFOQueue) Explain(ops, essential []history.Op, culprit history.Op) []string {
	return queue.ExplainFIFO(ops, essential).Sentences()
}

// Narrate is like Explain, but also returns the operations that the sentences name.
func (FIFOQueue) Narrate(ops, essential []history.Op, culprit history.Op) ([]string, []history.Op) {
	return queue.ExplainFIFO(ops, essential).Parts()
}

// Explain implements model.Explainer.
func (FencedLock) Explain(ops, essential []history.Op, culprit history.Op) []string {
	return lock.ExplainFencedLock(essential).Sentences()
}

// Explain implements model.Explainer.
func (IDs) Explain(ops, essential []history.Op, culprit history.Op) []string {
	return uniqueid.Explain(ops, culprit).Sentences()
}

// Narrate is like Explain, but also returns the operations that the sentences name.
func (IDs) Narrate(ops, essential []history.Op, culprit history.Op) ([]string, []history.Op) {
	return uniqueid.Explain(ops, culprit).Parts()
}

// Explain implements model.Explainer.
func (KV) Explain(ops, essential []history.Op, culprit history.Op) []string {
	return kv.Explain(ops, essential, culprit).Sentences()
}

// Narrate is like Explain, but also returns the operations that the sentences name.
func (KV) Narrate(ops, essential []history.Op, culprit history.Op) ([]string, []history.Op) {
	return kv.Explain(ops, essential, culprit).Parts()
}

// Explain implements model.Explainer.
func (Lease) Explain(ops, essential []history.Op, culprit history.Op) []string {
	return lock.ExplainLease(essential).Sentences()
}

// Explain implements model.Explainer.
func (List) Explain(ops, essential []history.Op, culprit history.Op) []string {
	return growonly.ExplainList(ops, essential).Sentences()
}

// Narrate is like Explain, but also returns the operations that the sentences name.
func (List) Narrate(ops, essential []history.Op, culprit history.Op) ([]string, []history.Op) {
	return growonly.ExplainList(ops, essential).Parts()
}

// Explain implements model.Explainer.
func (Log) Explain(ops, essential []history.Op, culprit history.Op) []string {
	return appendlog.Explain(ops, essential).Sentences()
}

// Narrate is like Explain, but also returns the operations that the sentences name.
func (Log) Narrate(ops, essential []history.Op, culprit history.Op) ([]string, []history.Op) {
	return appendlog.Explain(ops, essential).Parts()
}

// Explain implements model.Explainer.
func (Mutex) Explain(ops, essential []history.Op, culprit history.Op) []string {
	return lock.ExplainMutex(essential).Sentences()
}

// Explain implements model.Explainer.
func (OwnedMutex) Explain(ops, essential []history.Op, culprit history.Op) []string {
	return lock.ExplainOwnedMutex(essential, ownerOf).Sentences()
}

// Explain implements model.Explainer.
func (PriorityQueue) Explain(ops, essential []history.Op, culprit history.Op) []string {
	return queue.ExplainPriority(ops, essential).Sentences()
}

// Narrate is like Explain, but also returns the operations that the sentences name.
func (PriorityQueue) Narrate(ops, essential []history.Op, culprit history.Op) ([]string, []history.Op) {
	return queue.ExplainPriority(ops, essential).Parts()
}

// Explain implements model.Explainer.
func (Register) Explain(ops, essential []history.Op, culprit history.Op) []string {
	return register.Explain(ops, essential, culprit).Sentences()
}

// Narrate is like Explain, but also returns the operations that the sentences name.
func (Register) Narrate(ops, essential []history.Op, culprit history.Op) ([]string, []history.Op) {
	return register.Explain(ops, essential, culprit).Parts()
}

// Explain implements model.Explainer.
func (Semaphore) Explain(ops, essential []history.Op, culprit history.Op) []string {
	return lock.ExplainSemaphore(essential).Sentences()
}

// Explain implements model.Explainer.
func (Set) Explain(ops, essential []history.Op, culprit history.Op) []string {
	return growonly.ExplainSet(ops, essential).Sentences()
}

// Narrate is like Explain, but also returns the operations that the sentences name.
func (Set) Narrate(ops, essential []history.Op, culprit history.Op) ([]string, []history.Op) {
	return growonly.ExplainSet(ops, essential).Parts()
}

// Explain implements model.Explainer.
func (Stack) Explain(ops, essential []history.Op, culprit history.Op) []string {
	return queue.ExplainStack(ops, essential).Sentences()
}

// Narrate is like Explain, but also returns the operations that the sentences name.
func (Stack) Narrate(ops, essential []history.Op, culprit history.Op) ([]string, []history.Op) {
	return queue.ExplainStack(ops, essential).Parts()
}

// Explain describes a violation as an isolation anomaly, such as a cycle of dependencies. essential holds a few
// transactions whose results contradict each other. Explain returns nil if it finds no anomaly.
func (m Store) Explain(ops, essential []history.Op, culprit history.Op) []string {
	return m.ExplainContext(context.Background(), ops, essential, culprit)
}

// ExplainContext is like Explain, but may return nil once ctx has ended.
func (m Store) ExplainContext(ctx context.Context, ops, essential []history.Op, culprit history.Op) []string {
	sentences, _ := m.NarrateContext(ctx, ops, essential, culprit)
	return sentences
}

// NarrateContext is like ExplainContext, but also returns the transactions that the sentences name.
func (Store) NarrateContext(ctx context.Context, ops, essential []history.Op, _ history.Op) ([]string, []history.Op) {
	return txnstore.Explain(ctx, ops, essential)
}

// Explain implements model.Explainer.
func (UnorderedQueue) Explain(ops, essential []history.Op, culprit history.Op) []string {
	return queue.ExplainUnordered(ops, essential).Sentences()
}

// Narrate is like Explain, but also returns the operations that the sentences name.
func (UnorderedQueue) Narrate(ops, essential []history.Op, culprit history.Op) ([]string, []history.Op) {
	return queue.ExplainUnordered(ops, essential).Parts()
}

// Explain implements model.Explainer.
func (VersionedRegister) Explain(ops, essential []history.Op, culprit history.Op) []string {
	return versioned.Explain(ops, essential, culprit).Sentences()
}

// Narrate is like Explain, but also returns the operations that the sentences name.
func (VersionedRegister) Narrate(ops, essential []history.Op, culprit history.Op) ([]string, []history.Op) {
	return versioned.Explain(ops, essential, culprit).Parts()
}

// Explain implements model.Explainer.
func (WatchedRegister) Explain(ops, essential []history.Op, culprit history.Op) []string {
	return versioned.ExplainWatched(ops, essential, culprit).Sentences()
}

// Narrate is like Explain, but also returns the operations that the sentences name.
func (WatchedRegister) Narrate(ops, essential []history.Op, culprit history.Op) ([]string, []history.Op) {
	return versioned.ExplainWatched(ops, essential, culprit).Parts()
}
