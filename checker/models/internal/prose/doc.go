// Package prose builds the sentences that explain a violation: the type [Narrative], and the phrases that the
// explanations of all models share.
//
// A model's Explain function puts a violation into words. It receives the essential operations: a few operations whose
// results contradict each other, whatever the other operations did. A sentence that states those results is therefore
// enough to prove the violation. If the function has no sentence for a case, it returns nil, and the caller just lists
// the operations.
//
// The results of the essential operations may be cut down to a few elements, so a sentence that quotes a whole
// collection takes it from [inspect.FindOriginal]. The test of explanations in internal/dev/damage needs a clause for
// each wording.
package prose
