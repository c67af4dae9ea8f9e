// Package dict provides [Map], the immutable map in which models keep large states. The == operator compares two of
// them by content.
package dict
