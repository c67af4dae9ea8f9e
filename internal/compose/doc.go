// Package compose writes a docker-compose.yml for a cluster of reference nodes to experiment with by hand. It starts
// nothing, and "senkei heal" ignores containers started from the file.
package compose
