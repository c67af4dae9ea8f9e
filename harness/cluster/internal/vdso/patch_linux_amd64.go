//go:build !portable

package vdso

import (
	"bytes"
	"debug/elf"
	"encoding/binary"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
	"time"
	"unsafe"

	"github.com/prometheus/procfs"
	"golang.org/x/sys/unix"
)

// This file patches the vDSO of a running process; the package comment shows the layout. A stub is the assembly code
// that replaces one of the vDSO's time functions. The process keeps running during every write, so the order of the
// writes matters. Code and data must be written first, and the jumps and pointers that refer to them last.

// addresses returns the entry points of the stubs in stub_linux_amd64.s.
func addresses() (clockGettime, gettimeofday, timeOfDay uintptr)

// We replace each of the vDSO's time functions with a short piece of assembly, called a stub. These byte patterns
// mark two places in a stub's machine code. They must match the macros in stub_linux_amd64.s.
//
//   - statePlaceholder (the macro STATE) marks where to fill in an address when the stub is installed. Through
//     that address, the stub finds the settings of the fake clock.
//   - endMark (the macro END) shows where the stub ends.
var (
	statePlaceholder = binary.LittleEndian.AppendUint64(nil, 0x5e4ce15e4ce15e4c)
	endMark          = binary.LittleEndian.AppendUint64(nil, 0x0e4d0e4d0e4d0e4d)
)

const (
	maxStubBytes = 1024
	skewBytes    = 5 * 8
	clockBytes   = 2 * skewBytes
	// stateBytes is the size of the data that we store at the end of a patched vDSO. That data consists of:
	//   - an 8-byte magic number;
	//   - an 8-byte pointer to the clock in use, which is in one of the two slots that follow;
	//   - two slots that each hold a clock's settings.
	//
	// With two slots, we can change the clock atomically: fill the unused slot, and then switch the pointer.
	stateBytes = 16 + 2*clockBytes
	jumpBytes  = 5
	jumpOpcode = 0xe9 // jmp rel32
)

// magic marks a vDSO that was patched.
const magic = 0x536b657753656e6b

// replacement pairs a vDSO function with the machine code that replaces it.
type replacement struct {
	name string
	code []byte
}

// replacements returns the replacements of all vDSO functions that read the time.
func replacements() []replacement {
	clockGettime, gettimeofday, timeOfDay := addresses()
	return []replacement{
		{"__vdso_clock_gettime", stubCode(clockGettime)},
		{"__vdso_gettimeofday", stubCode(gettimeofday)},
		{"__vdso_time", stubCode(timeOfDay)},
	}
}

// stubCode returns the machine code of one of the assembly stubs that replace the vDSO's time functions. The
// argument is the stub's address in this program.
func stubCode(at uintptr) []byte {
	// The address is in this program's text segment, which never moves.
	code := unsafe.Slice(*(**byte)(unsafe.Pointer(&at)), maxStubBytes)
	return code[:bytes.Index(code, endMark)-2] // without the opcode before the mark
}

// process gives access to the vDSO of a running process.
type process struct {
	memory     *os.File
	start, end uint64 // address range of the vDSO
	image      []byte // copy of the vDSO, kept up to date by process.write
}

func openProcess(pid int) (*process, error) {
	proc, err := procfs.NewProc(pid)
	if err != nil {
		return nil, err
	}
	maps, err := proc.ProcMaps()
	if err != nil {
		return nil, err
	}
	i := slices.IndexFunc(maps, func(m *procfs.ProcMap) bool { return m.Pathname == "[vdso]" })
	if i < 0 {
		return nil, errors.New("it has no vDSO: it has ended, or the kernel maps none")
	}
	p := &process{start: uint64(maps[i].StartAddr), end: uint64(maps[i].EndAddr)}
	p.memory, err = os.OpenFile(fmt.Sprintf("/proc/%d/mem", pid), os.O_RDWR, 0)
	if err != nil {
		return nil, err
	}
	p.image = make([]byte, p.end-p.start)
	if _, err := p.memory.ReadAt(p.image, int64(p.start)); err != nil {
		return nil, errors.Join(err, p.memory.Close())
	}
	return p, nil
}

// When Set patches a process's vDSO, it stores the clock settings in the vDSO's last stateBytes bytes.
// stateOffset returns the offset at which that area begins.
func (p *process) stateOffset() int { return len(p.image) - stateBytes }

func (p *process) isPatched() bool {
	return binary.LittleEndian.Uint64(p.image[p.stateOffset():]) == magic
}

// write changes the vDSO at the given offset. The kernel copies the page, so no other process is affected.
func (p *process) write(at int, b []byte) error {
	_, err := p.memory.WriteAt(b, int64(p.start)+int64(at))
	if err == nil {
		copy(p.image[at:], b)
	}
	return err
}

// Set installs c as the clock of a process. A child process inherits the clock on fork. An exec resets a process to the
// true time.
func Set(pid int, c Clock) error {
	p, err := openProcess(pid)
	if err != nil {
		return fmt.Errorf("set the clock of process %d: %w", pid, err)
	}
	defer p.memory.Close()
	if err := p.set(c); err != nil {
		return fmt.Errorf("set the clock of process %d: %w", pid, err)
	}
	return nil
}

// set installs c in the process. If the process has not been patched yet, set also replaces the time functions
// in its vDSO with our own code, which applies c to the true time.
func (p *process) set(c Clock) error {
	// The process keeps running, and must never read a half-written clock. So there are two slots for clocks,
	// and a pointer says which slot is active. We fill the inactive slot, and then switch the pointer.
	slot := p.stateOffset() + 16
	if p.isPatched() && p.activeClockOffset() == slot {
		slot += clockBytes
	}
	// If you change this encoding, also update its two decoders: the Get function, and the assembly code in
	// stub_linux_amd64.s.
	var encoded []byte
	for _, t := range []skew{c.wall, c.steady} {
		for _, v := range []int64{t.base, t.ahead, t.slope, t.period, t.strobe} {
			encoded = binary.LittleEndian.AppendUint64(encoded, uint64(v))
		}
	}
	inUse := binary.LittleEndian.AppendUint64(nil, p.start+uint64(slot))
	if p.isPatched() {
		return errors.Join(p.write(slot, encoded), p.write(p.stateOffset()+8, inUse))
	}
	entries, err := p.functionOffsets()
	if err != nil {
		return err
	}
	used := len(bytes.TrimRight(p.image, "\x00"))
	code, offset := replacements(), p.stateOffset()
	for i := range code {
		offset = (offset - len(code[i].code)) &^ 15
		if offset < used {
			return errors.New("its vDSO has no room for other code")
		}
		own := bytes.Replace(code[i].code, statePlaceholder,
			binary.LittleEndian.AppendUint64(nil, p.start+uint64(p.stateOffset()+8)), 1)
		if err := p.write(offset, own); err != nil {
			return err
		}
		entries[code[i].name] = append(entries[code[i].name], offset)
	}
	mark := binary.LittleEndian.AppendUint64(nil, magic)
	if err := errors.Join(p.write(slot, encoded), p.write(p.stateOffset(), append(mark, inUse...))); err != nil {
		return err
	}
	return p.redirect(entries)
}

// redirect overwrites the start of each vDSO function with a jump to its stub. entries maps a function's
// name to the pair {function offset, stub offset}. Each jump is a single write of eight bytes, so that no
// thread executes a half-written jump.
func (p *process) redirect(entries map[string][]int) error {
	for _, at := range entries {
		begin := slices.Clone(p.image[at[0] : at[0]+8])
		begin[0] = jumpOpcode
		binary.LittleEndian.PutUint32(begin[1:], uint32(at[1]-at[0]-jumpBytes))
		if err := p.write(at[0], begin); err != nil {
			return err
		}
	}
	return nil
}

// functionOffsets finds the time functions that we replace, and returns each one's offset in the vDSO, by name.
//
// Each offset is the only element of a slice. That lets the caller append the offset of the replacement code, to
// make the pair that process.redirect takes.
func (p *process) functionOffsets() (map[string][]int, error) {
	file, err := elf.NewFile(bytes.NewReader(p.image))
	if err != nil {
		return nil, fmt.Errorf("read its vDSO: %w", err)
	}
	symbols, err := file.DynamicSymbols()
	if err != nil {
		return nil, fmt.Errorf("read the functions of its vDSO: %w", err)
	}
	found := map[string][]int{}
	for _, r := range replacements() {
		i := slices.IndexFunc(symbols, func(s elf.Symbol) bool { return s.Name == r.name })
		if i < 0 {
			return nil, fmt.Errorf("its vDSO has no function %s", strings.TrimPrefix(r.name, "__vdso_"))
		}
		found[r.name] = []int{int(symbols[i].Value)}
	}
	return found, nil
}

// activeClockOffset returns the offset in the vDSO of the clock that is in use. A patched vDSO holds two
// clocks, and a pointer selects one of them.
func (p *process) activeClockOffset() int {
	return int(binary.LittleEndian.Uint64(p.image[p.stateOffset()+8:]) - p.start)
}

// Get returns the clock that [Set] has installed in a process, or the zero Clock if Set was never called for
// it. Get fails if the process's time functions no longer use that clock.
func Get(pid int) (Clock, error) {
	p, err := openProcess(pid)
	if err != nil {
		return Clock{}, fmt.Errorf("read the clock of process %d: %w", pid, err)
	}
	defer p.memory.Close()
	if !p.isPatched() {
		return Clock{}, nil
	}
	entries, err := p.functionOffsets()
	if err != nil {
		return Clock{}, fmt.Errorf("read the clock of process %d: %w", pid, err)
	}
	for name, at := range entries {
		if p.image[at[0]] != jumpOpcode {
			return Clock{}, fmt.Errorf("the clock of process %d: its function %s is no longer redirected",
				pid, name)
		}
	}
	var c Clock
	if at := p.activeClockOffset(); at < p.stateOffset()+16 || at+clockBytes > len(p.image) {
		return c, fmt.Errorf("the clock of process %d is damaged", pid)
	}
	encoded := p.image[p.activeClockOffset():]
	for i, t := range []*skew{&c.wall, &c.steady} {
		for j, v := range []*int64{&t.base, &t.ahead, &t.slope, &t.period, &t.strobe} {
			*v = int64(binary.LittleEndian.Uint64(encoded[i*skewBytes+j*8:]))
		}
	}
	return c, nil
}

// Available returns nil if this process can give other processes a fake clock, and otherwise an error that
// explains why not.
//
// Faking a clock means writing to a process's vDSO, which some kernels forbid. Available tries that on its own
// vDSO, harmlessly, by overwriting eight bytes with their current value.
func Available() error {
	if os.Geteuid() != 0 {
		return errors.New("giving a process its own clock needs root")
	}
	p, err := openProcess(os.Getpid())
	if err == nil {
		defer p.memory.Close()
		_, err = p.functionOffsets()
	}
	if err == nil {
		err = p.write(p.stateOffset(), slices.Clone(p.image[p.stateOffset():p.stateOffset()+8]))
	}
	if err != nil {
		return fmt.Errorf("this kernel does not let a process be given a clock of its own: %w", err)
	}
	return nil
}

// TrueTime reads this machine's clocks.
func TrueTime() Now {
	var wall, steady unix.Timespec
	_ = unix.ClockGettime(unix.CLOCK_REALTIME, &wall) // cannot fail: Linux always has both clocks
	_ = unix.ClockGettime(unix.CLOCK_MONOTONIC, &steady)
	return Now{Wall: time.Duration(wall.Nano()), Steady: time.Duration(steady.Nano())}
}
