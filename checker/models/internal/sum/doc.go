// Package sum serves the models whose state is a sum of their updates: the counter and the bank. It encodes their
// histories as [model.Sums], which are fast to check, and explains a read whose result is impossible.
package sum
