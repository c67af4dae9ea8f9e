// Package checker defines the types that all checkers share. A Property checks a history within
// Limits and returns a Verdict, which may carry Evidence. A history that cannot be decided within
// the limits is Unknown, never Valid. Coverage and NoEffect are two simple properties for any
// workload.
//
// The package reads no files or clocks, starts no goroutines and knows nothing of clusters. It
// does not import the decision procedures, which are in subpackages:
//
//   - model defines sequential specifications, and models holds the built-in ones.
//   - linearizable decides linearizability.
//   - porcupinemodel is the model with which Porcupine checks the registers of a run, beside linearizable.
//   - consistency checks weaker properties of registers.
//   - isolation checks the isolation levels of transactions.
//   - durability finds permanently lost writes.
//   - promise tolerates the anomalies that a store's weaker guarantees permit.
//   - election finds two leaders of one term, and replicas compares the states that the nodes report.
//   - specs registers the built-in models by name.
//   - certificate and verify define proofs of verdicts, and check them without a search.
package checker
