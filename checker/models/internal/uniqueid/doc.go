// Package uniqueid explains the violations of a generator of unique IDs.
package uniqueid
