// Package agreement tests that every command gives the same verdict on each way in which a store can fail.
package agreement
