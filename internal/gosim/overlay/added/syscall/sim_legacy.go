//go:build ignore

package syscall

// modernize turns a legacy call into the call that has replaced it, such as getrlimit into prlimit64. Go makes only the modern
// calls, but libraries that were translated from C make both.
func (t *simTrap) modernize() {
	a, b := t.args[0], t.args[1]
	switch t.number {
	case SYS_NANOSLEEP:
		t.become(SYS_CLOCK_NANOSLEEP, simClockMonotonic, 0, a, b)
	case SYS_GETRLIMIT:
		t.become(SYS_PRLIMIT64, 0, a, 0, b)
	case SYS_SETRLIMIT:
		t.become(SYS_PRLIMIT64, 0, a, b)
	default:
		t.modernizeForArch()
	}
}

// become replaces the call. The remaining arguments are zero.
func (t *simTrap) become(number uintptr, args ...uintptr) {
	t.number = number
	n := copy(t.args[:], args)
	clear(t.args[n:])
}
