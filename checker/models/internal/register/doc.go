// Package register prunes the histories of a register, closes their subsets for shrinking, and explains their
// violations. It decides no history: package zones or the search does that.
package register
