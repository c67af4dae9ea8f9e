//go:build ignore

package runtime

// SimTryCopy is copy for memory that a file backs. It returns false if the kernel cannot provide a page, as on a full disk.
func SimTryCopy(dst, src []byte) (ok bool) {
	gp := getg()
	old := gp.paniconfault
	gp.paniconfault = true
	defer func() {
		gp.paniconfault = old
		if !ok {
			_ = recover()
		}
	}()
	copy(dst, src)
	return true
}
