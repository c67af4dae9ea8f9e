// Package designs measures the default run on stores that are unlike the reference store. It has only tests.
//
// The store in testdata/chameleon has switchable designs and defects. Each combination is a cell of a table, and gets
// one "senkei run" on virtual time for each seed. "make test-designs" runs the whole table.
//
// A seed can also draw a store, with its habits and its user's settings. The right verdict follows from the draw alone.
// "make test-designs STORES=1-300" runs such stores, and can compare the verdicts with those of earlier releases.
package designs
