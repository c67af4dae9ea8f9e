package launch

import "golang.org/x/sys/unix"

func framePointer(registers *unix.PtraceRegs) uint64 { return registers.Regs[29] }
