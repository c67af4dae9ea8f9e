// Package designs measures the default run on stores that are unlike the reference store. It has only tests.
//
// The store in testdata/chameleon has switchable designs and defects. Each combination is a cell of a table, and gets
// one "senkei run" on virtual time for each seed. "make test-designs" runs the whole table.
package designs
