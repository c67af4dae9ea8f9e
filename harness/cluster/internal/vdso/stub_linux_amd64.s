//go:build !portable

#include "textflag.h"

// These functions never run in this process. They are copied into the vDSO of another one, where they
// replace the functions that read the time. So they follow the C calling convention: the arguments are
// in DI and SI, and only BX, BP and R12 to R15 must be preserved.
//
// STATE is a placeholder, which patch_linux_amd64.go replaces with the address of the clock pointer.
// END marks the end of a function's code.

#define STATE $0x5e4ce15e4ce15e4c
#define END MOVQ $0x0e4d0e4d0e4d0e4d, AX
#define SYS_clock_gettime 228

// WALL_SKEW points R8 at the wall skew of the active clock. The monotonic skew follows it.
#define WALL_SKEW \
	MOVQ STATE, R8; \
	MOVQ (R8), R8

// SKEW applies the skew at R8 to the true time in the timespec at SI. It returns the seconds in AX
// and the nanoseconds in DX. It must agree with skew.at.
#define SKEW(steady) \
	IMUL3Q $1000000000, (SI), AX; \
	ADDQ 8(SI), AX; \
	MOVQ AX, R9; \
	MOVQ AX, R10; \
	SUBQ 0(R8), AX; \
	IMULQ 16(R8); \
	SHRQ $32, DX, AX; \
	ADDQ AX, R10; \
	ADDQ 8(R8), R10; \
	MOVQ 24(R8), CX; \
	TESTQ CX, CX; \
	JZ steady; \
	MOVQ R9, AX; \
	XORL DX, DX; \
	DIVQ CX; \
	TESTQ $1, AX; \
	JZ steady; \
	ADDQ 32(R8), R10; \
steady: \
	MOVQ R10, AX; \
	XORL DX, DX; \
	MOVQ $1000000000, CX; \
	DIVQ CX

// int clock_gettime(clockid_t clock, struct timespec *now)
TEXT ·clockGettime(SB), NOSPLIT|NOFRAME, $0-0
	MOVL $SYS_clock_gettime, AX
	SYSCALL
	TESTL AX, AX
	JNZ  out
	CMPL DI, $11
	JHI  out
	WALL_SKEW
	MOVL $0x821, DX // CLOCK_REALTIME, _COARSE, and CLOCK_TAI
	BTL  DI, DX
	JCS  skew
	MOVL $0xd2, DX // CLOCK_MONOTONIC, _RAW, _COARSE, and CLOCK_BOOTTIME
	BTL  DI, DX
	JCC  out
	ADDQ $40, R8
skew:
	SKEW(steady)
	MOVQ AX, (SI)
	MOVQ DX, 8(SI)
	XORL AX, AX
out:
	RET
	END

// int gettimeofday(struct timeval *now, struct timezone *unused)
TEXT ·gettimeofday(SB), NOSPLIT|NOFRAME, $0-0
	TESTQ DI, DI
	JZ    out
	MOVQ  DI, SI
	XORL  DI, DI
	MOVL  $SYS_clock_gettime, AX
	SYSCALL
	WALL_SKEW
	SKEW(steady)
	MOVQ  AX, (SI)
	MOVQ  DX, AX
	XORL  DX, DX
	MOVQ  $1000, CX
	DIVQ  CX
	MOVQ  AX, 8(SI)
out:
	XORL  AX, AX
	RET
	END

// time_t time(time_t *now)
TEXT ·timeOfDay(SB), NOSPLIT|NOFRAME, $0-0
	SUBQ $24, SP
	MOVQ SP, SI
	PUSHQ DI
	XORL DI, DI
	MOVL $SYS_clock_gettime, AX
	SYSCALL
	WALL_SKEW
	SKEW(steady)
	POPQ DI
	ADDQ $24, SP
	TESTQ DI, DI
	JZ   out
	MOVQ AX, (DI)
out:
	RET
	END

// func addresses() (clockGettime, gettimeofday, timeOfDay uintptr)
TEXT ·addresses(SB), NOSPLIT, $0-24
	LEAQ ·clockGettime(SB), AX
	MOVQ AX, clockGettime+0(FP)
	LEAQ ·gettimeofday(SB), AX
	MOVQ AX, gettimeofday+8(FP)
	LEAQ ·timeOfDay(SB), AX
	MOVQ AX, timeOfDay+16(FP)
	RET
