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

// addresses returns where the functions of stub_linux_amd64.s begin.
func addresses() (clockGettime, gettimeofday, timeOfDay uintptr)

// What stands in the stub for the address of the state, and at its end.
var (
	statePlace = binary.LittleEndian.AppendUint64(nil, 0x5e4ce15e4ce15e4c)
	endMark    = binary.LittleEndian.AppendUint64(nil, 0x0e4d0e4d0e4d0e4d)
)

const (
	stubBytesMax = 1024
	trackBytes   = 5 * 8
	clockBytes   = 2 * trackBytes
	// The state is a mark, the address of the clock in use, and room for two: so that a new one comes
	// into force by one write.
	stateBytes = 16 + 2*clockBytes
	jumpBytes  = 5
)

// magic marks a vDSO that was patched.
const magic = 0x536b657753656e6b

// replaced are the functions that tell the time, with what takes the place of each.
func replaced() []struct {
	name string
	code []byte
} {
	clockGettime, gettimeofday, timeOfDay := addresses()
	return []struct {
		name string
		code []byte
	}{
		{"__vdso_clock_gettime", stub(clockGettime)}, {"__vdso_gettimeofday", stub(gettimeofday)}, {"__vdso_time", stub(timeOfDay)},
	}
}

// stub returns the code of a function of stub_linux_amd64.s.
func stub(at uintptr) []byte {
	// The address is one of this program's text, which never moves.
	code := unsafe.Slice(*(**byte)(unsafe.Pointer(&at)), stubBytesMax)
	return code[:bytes.Index(code, endMark)-2] // without the opcode before the mark
}

// process is another process whose memory is open.
type process struct {
	memory     *os.File
	start, end uint64 // of its vDSO
	image      []byte
}

func open(pid int) (*process, error) {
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

// state is where the state is, from the start of the vDSO: at its very end.
func (p *process) state() int { return len(p.image) - stateBytes }

func (p *process) patched() bool {
	return binary.LittleEndian.Uint64(p.image[p.state():]) == magic
}

// write puts bytes into the vDSO. The kernel gives the process a page of its own for that.
func (p *process) write(at int, b []byte) error {
	_, err := p.memory.WriteAt(b, int64(p.start)+int64(at))
	if err == nil {
		copy(p.image[at:], b)
	}
	return err
}

// Set gives a process this clock. It does not outlive the process; what the process forks has it too.
func Set(pid int, c Clock) error {
	p, err := open(pid)
	if err != nil {
		return fmt.Errorf("set the clock of process %d: %w", pid, err)
	}
	defer p.memory.Close()
	if err := p.set(c); err != nil {
		return fmt.Errorf("set the clock of process %d: %w", pid, err)
	}
	return nil
}

func (p *process) set(c Clock) error {
	free := p.state() + 16
	if p.patched() && p.current() == free {
		free += clockBytes
	}
	var encoded []byte
	for _, t := range []track{c.wall, c.steady} {
		for _, v := range []int64{t.base, t.ahead, t.slope, t.period, t.strobe} {
			encoded = binary.LittleEndian.AppendUint64(encoded, uint64(v))
		}
	}
	inUse := binary.LittleEndian.AppendUint64(nil, p.start+uint64(free))
	if p.patched() {
		return errors.Join(p.write(free, encoded), p.write(p.state()+8, inUse))
	}
	entries, err := p.entries()
	if err != nil {
		return err
	}
	used := len(bytes.TrimRight(p.image, "\x00"))
	code, room := replaced(), p.state()
	for i := range code {
		room = (room - len(code[i].code)) &^ 15
		if room < used {
			return errors.New("its vDSO has no room for other code")
		}
		own := bytes.Replace(code[i].code, statePlace, binary.LittleEndian.AppendUint64(nil, p.start+uint64(p.state()+8)), 1)
		if err := p.write(room, own); err != nil {
			return err
		}
		entries[code[i].name] = append(entries[code[i].name], room)
	}
	mark := binary.LittleEndian.AppendUint64(nil, magic)
	if err := errors.Join(p.write(free, encoded), p.write(p.state(), append(mark, inUse...))); err != nil {
		return err
	}
	return p.redirect(entries)
}

// redirect lets functions begin with a jump: entries holds where each begins, and where its stub does. Each
// jump is one write of eight bytes, so that no thread meets half of it.
func (p *process) redirect(entries map[string][]int) error {
	for _, at := range entries {
		begin := slices.Clone(p.image[at[0] : at[0]+8])
		begin[0] = 0xe9 // jmp rel32
		binary.LittleEndian.PutUint32(begin[1:], uint32(at[1]-at[0]-jumpBytes))
		if err := p.write(at[0], begin); err != nil {
			return err
		}
	}
	return nil
}

// entries returns where the functions that tell the time begin.
func (p *process) entries() (map[string][]int, error) {
	file, err := elf.NewFile(bytes.NewReader(p.image))
	if err != nil {
		return nil, fmt.Errorf("read its vDSO: %w", err)
	}
	symbols, err := file.DynamicSymbols()
	if err != nil {
		return nil, fmt.Errorf("read the functions of its vDSO: %w", err)
	}
	found := map[string][]int{}
	for _, r := range replaced() {
		i := slices.IndexFunc(symbols, func(s elf.Symbol) bool { return s.Name == r.name })
		if i < 0 {
			return nil, fmt.Errorf("its vDSO has no function %s", strings.TrimPrefix(r.name, "__vdso_"))
		}
		found[r.name] = []int{int(symbols[i].Value)}
	}
	return found, nil
}

// current is where the clock in use is, from the start of the vDSO.
func (p *process) current() int {
	return int(binary.LittleEndian.Uint64(p.image[p.state()+8:]) - p.start)
}

// Get reads the clock of a process back from its memory, and that its code is led there.
func Get(pid int) (Clock, error) {
	p, err := open(pid)
	if err != nil {
		return Clock{}, fmt.Errorf("read the clock of process %d: %w", pid, err)
	}
	defer p.memory.Close()
	if !p.patched() {
		return Clock{}, nil
	}
	entries, err := p.entries()
	if err != nil {
		return Clock{}, fmt.Errorf("read the clock of process %d: %w", pid, err)
	}
	for name, at := range entries {
		if p.image[at[0]] != 0xe9 {
			return Clock{}, fmt.Errorf("the clock of process %d: its function %s is no longer led to another", pid, name)
		}
	}
	var c Clock
	if at := p.current(); at < p.state()+16 || at+clockBytes > len(p.image) {
		return c, fmt.Errorf("the clock of process %d is damaged", pid)
	}
	encoded := p.image[p.current():]
	for i, t := range []*track{&c.wall, &c.steady} {
		for j, v := range []*int64{&t.base, &t.ahead, &t.slope, &t.period, &t.strobe} {
			*v = int64(binary.LittleEndian.Uint64(encoded[i*trackBytes+j*8:]))
		}
	}
	return c, nil
}

// Available says why this process cannot set the clocks of others, or returns nil. It tries on itself, and
// changes nothing.
func Available() error {
	if os.Geteuid() != 0 {
		return errors.New("to give a process a clock of its own takes root")
	}
	p, err := open(os.Getpid())
	if err == nil {
		defer p.memory.Close()
		_, err = p.entries()
	}
	if err == nil {
		err = p.write(p.state(), slices.Clone(p.image[p.state():p.state()+8]))
	}
	if err != nil {
		return fmt.Errorf("this kernel does not let a process be given a clock of its own: %w", err)
	}
	return nil
}

// TrueTime reads this machine's clocks.
func TrueTime() Now {
	var wall, steady unix.Timespec
	_ = unix.ClockGettime(unix.CLOCK_REALTIME, &wall) // every Linux has both
	_ = unix.ClockGettime(unix.CLOCK_MONOTONIC, &steady)
	return Now{Wall: time.Duration(wall.Nano()), Steady: time.Duration(steady.Nano())}
}
