// Package abi defines how a simulated process talks to the coordinator of its world.
//
// The two share a [Port], and only one of them uses it at a time. The coordinator fills Port.In and hands over. The
// process runs until all its goroutines are blocked, or until a system call needs an answer, and hands back with
// Port.Out filled.
//
// The two may run on different CPUs, and arm64 reorders plain loads and stores. So each side writes the port before it
// changes Port.Turn atomically, and reads it only after it has seen the other's change, or a byte or the end of the pipe
// IdleFD. No other field needs to be atomic.
//
// The overlay compiles this package into the standard library, below package runtime, so it may import only unsafe.
package abi

import "unsafe"

// The descriptors that a node inherits.
const (
	BellFD  = 3 // the shared memory of the Bell
	IdleFD  = 4 // the node writes a byte to hand back, if the coordinator waits for one; see Port.Turn
	PortFD  = 5 // the shared memory
	WorldFD = 6 // the world's directory, which holds parts of /etc, /proc and /sys
	HostFD  = 7 // the parent of the host's data directory; see HostDir
)

const (
	// SeedVariable is the environment variable that holds a node's seed, in decimal. Only nodes have it.
	SeedVariable = "SENKEI_SIM_SEED"
	// BuildTag is among the build tags of every program that has the overlay.
	BuildTag = "senkei_sim"
	// AttachTrap is a system call that only the overlay knows. Its argument points to a [Coordinator].
	AttachTrap = 0x5e4e1
	// Boot is the monotonic clock's reading when a world begins. It is where the faketime build tag starts.
	Boot = 1257894000e9
	// Epoch is the default of Port.Epoch: 1 January 2027.
	Epoch = 1798761600e9
	// Never is later than any timer.
	Never = 1<<63 - 1
	// LogMiB is how much a host may log. The coordinator holds the logs in memory.
	LogMiB = 128
	// ChunkMax is the most data that one message carries, unless it is a datagram.
	ChunkMax = 64 << 10
	// WindowMin is the least data that a TCP connection holds before it blocks the writer.
	WindowMin = 2 * ChunkMax
	// PipeFamily is the address family of the two sockets that stand for a pipe.
	PipeFamily = -1
)

// The machine as a node sees it.
const (
	// HostDir holds the host's data, home and temporary directories. A node can change nothing else.
	HostDir = "/senkei"
	// RealHostDir is the path by which a node's kernel finds HostDir.
	RealHostDir = "/proc/self/fd/" + string(rune('0'+HostFD))
	// FirstPID is the driver's process ID. It is above the kernel's limit, so no simulated ID names a real process.
	FirstPID = 1<<22 + 1

	KernelRelease = "6.1.0"
	RAMBytes      = 8 << 30
	OpenFilesMax  = 1 << 20
	UptimeSeconds = 3600 // when a world begins
)

// TempDirs lists the temporary directories that each host has for itself, with their names in HostDir.
var TempDirs = [...]struct{ Path, Name string }{{"/tmp", "tmp"}, {"/var/tmp", "var-tmp"}, {"/dev/shm", "shm"}}

// Coordinator attaches the process that runs the coordinator to its own world.
type Coordinator struct {
	Port     *Port
	Exchange func() // takes the place of the bell and the pipe
	Seed     uint64
	WorldFD  int
}

// Port is the memory that a process shares with the coordinator. Times are readings of the process's monotonic clock.
type Port struct {
	Now     int64 // whoever has the turn advances it
	Epoch   int64 // the wall clock's reading when the world began
	Wall    int64 // the wall clock minus the monotonic clock
	Next    int64 // the process's earliest timer
	Horizon int64 // nothing reaches the process before this time, so it may fire earlier timers without handing back
	// Echo is the least time that a reply can take. A process that sends something lowers its horizon by it.
	Echo int64

	// Turn is Running, Awaited or HandedBack, and is accessed atomically. On one CPU, a node has usually handed back
	// before the coordinator gets to wait for it, and then neither needs a system call.
	Turn    uint32
	BellBit uint32 // the node's bit in the futex; it may be shared with another node

	LogFull     bool // the host has logged LogMiB
	Calling     bool // the last message of Out waits for a Reply
	TrackedDisk bool // the host has a faulty disk
	Stuck       bool // the watchdog has fired; the log from StuckAt on is the stack
	StuckAt     int  // an offset in Out
	StuckAfter  int  // the watchdog fires after so many seconds of CPU time in 0.1 virtual seconds
	YieldOneIn  uint64
	Hostname    [64]byte

	HealthyDisk  bool   // it has no fault and no crash point
	NamesVersion uint64 // positive; it changes when a file on the disk may have lost its name
	StaleCaches  bool   // another process of the host has sent Modified
	HasSymlinks  bool   // a process of the host has made a symbolic link; either side sets it

	IsClient   bool // the process is a client program, which gets Input and sends Output
	ReadsInput bool // it has begun to read its standard input

	PID         int
	MemoryMax   int64                   // the watchdog also fires beyond so many bytes of anonymous memory
	OutOfMemory bool                    // it has fired for that reason
	Inputs      [4096]byte              // the real files that TempDirs do not hide, one on each line
	Syscalls    [len(SyscallNames)]bool // those that the process has made

	Traps   Traps
	Course  Course
	In, Out Queue
	Stacks  [8 << 20]byte
}

// Course tells a process's runtime where the run stands, and how it is probed; see package trace.
type Course struct {
	Step        uint64 // a node advances it each time that it picks a goroutine
	BranchAfter uint64 // in later steps, Salt is mixed into every random number
	Salt        uint64
	Trace       bool // report stalled goroutines, and changes to files
	TraceSteps  bool // report every step too
}

// Bell is a futex that all nodes of a world wait on for their turn, so that one call can wake several.
type Bell struct{ Rings uint32 }

// The values of Port.Turn.
const (
	Running = iota
	Awaited
	HandedBack
)

// Op is the kind of a message.
type Op uint32

// Messages to a process.
const (
	Reply   Op = iota // Args: the result, an errno, and for a disk call a ticket; see DiskOpen
	Data              // bytes arrive on a stream
	State             // Args: what has happened to a socket, such as Ready, and for Failed the errno
	Signal            // Args: the signal
	Stall             // Args: one in how many goroutines freeze as they wake, and functions at their locks; 0 for none
	Dump              // asks for Dumped
	Input             // bytes for the standard input of a client program
	Release           // the goroutines that traps hold repeat their call Trapped
)

// The events of a State message. All but Ready concern TCP.
const (
	Ready     = iota // a call that had to wait may now succeed
	Connected        // the handshake has succeeded
	Finished         // the peer has ended its stream
	Failed           // the connection is lost
)

// Messages from a process that need no answer.
const (
	Log         Op = 16 + iota // bytes for standard output or standard error
	Socket                     // Args: the family, the type, and for a Unix socket the process ID
	Pair                       // Args: another new socket, to connect this one to
	SetOption                  // Args: the level, the name and the value
	Consumed                   // Args: how many bytes of Data the program has read
	Write                      // bytes for a stream; it is a call now and then, so that a full window can refuse it
	Close                      // of a socket
	Unsupported                // the data is a description, a newline, and the goroutine's stack
	Dumped                     // Args: the bytes in Port.Stacks, and the number of frozen goroutines
	Modified                   // Args: the inode of a file that has been written, and the wall clock's reading
	Output                     // bytes from the standard output of a client program, which is not a log
)

// Calls, which are named after their system calls. Addresses are data.
//
// For Bind, Connect and SendTo, the data comes from [JoinAddress]. The address of a Unix socket is only its path there,
// and Args are the device and the inode of its file.
const (
	Flush Op = 32 + iota // does nothing, but empties Out
	Kill                 // Args: the ID of another process, and a signal or 0
	Bind
	Listen   // Args: the backlog
	Connect  // the reply joins the peer's address and the socket's own
	Accept   // likewise; Args: the new socket's descriptor; the result is how many more wait
	Shutdown // for a TCP connection, it needs no answer
	LocalName
	PeerName // the result is the peer's process ID
	SocketError
	Readiness   // the result is the events of poll; for a TCP connection, only whether it is writable
	SendTo      // an empty address means the peer
	ReceiveFrom // Args: the most bytes, and the flags; the reply joins sender and bytes; the result is the whole size
	ModifiedAt  // Args: an inode; the result is the time of its latest Modified, or Epoch
	Trapped     // Args: the Traps whose functions are on the stack, as a set of bits; the result is 1 if the goroutine must wait
)

// Calls that come before a change to a file. The data is a path, or for a rename two, each ending in a zero byte.
//
// The process numbers them with Ticket. If the reply has a ticket too, the disk is busy: the process waits for as long
// as the result says, and repeats the call. Otherwise it makes the real system call, unless the reply has an errno.
const (
	DiskOpen Op = 48 + iota // Args: the flags
	DiskCreate
	DiskRemove   // Args: the flags; the result is 1 if the work is done
	DiskRename   // Args: the flags
	DiskTruncate // Args: the size
	DiskAllocate // Args: the offset, the length and the mode
	DiskWrite    // Args: the offset and the length; the result is how much the disk takes
	DiskSync     // ends the DiskBeginSync with the same Ticket; it need not be a call if Port.HealthyDisk is set
)

// Other messages about the disk. Only the first is a call.
const (
	// DiskIdentify comes before any other message about a descriptor, and again when Port.NamesVersion has changed. The
	// result is 1 if the file is on the disk.
	DiskIdentify Op = DiskSync + 1 + iota
	// DiskWritten may replace DiskWrite if Port.HealthyDisk is set. Its third argument is the file's old size, and its
	// data is the overwritten bytes.
	DiskWritten
	DiskStored    // like DiskWritten, for a page of a mapping, and on any disk
	DiskBeginSync // Args: the offset, the length or 0 for all, and 1 for an fdatasync
	DiskSyncAll
)

// Messages for a trace. Their Args are a goroutine and the hash of its stack. The data is the
// traceback, unless that has been sent before.
const (
	Resumes Op = 80 + iota
	Passes
	Stops
	Freezes
	Calls // the goroutine sends the next message
	Locks // it is about to take a lock; the third argument is the lock's address
)

// Messages for a trace that come without a stack.
const (
	Locked      Op = Locks + 1 + iota // Args: a goroutine, and the address of the lock that it has taken
	Unlocks                           // likewise
	OpensFile                         // the data is the path of a file to read, as in a disk call
	ChangesFile                       // a copy of a disk call, on any disk, with that call's Op as its Ticket
)

// JoinAddress returns the data of a message that begins with an address, which may be empty.
// It overwrites buffer if that has room.
func JoinAddress(buffer, address, rest []byte) []byte {
	data := append(buffer[:0], byte(len(address)))
	data = append(data, address...)
	return append(data, rest...)
}

// SplitAddress undoes [JoinAddress].
func SplitAddress(data []byte) (address, rest []byte) {
	end := 1 + int(data[0])
	return data[1:end], data[end:]
}

// IsLocal reports whether op concerns only the host's log, its files, its traps or a trace, so that no other process will react.
func (op Op) IsLocal() bool {
	return op == Log || op == Modified || op == ModifiedAt || op == Trapped || op >= DiskOpen
}

// Message is the header of a message. Its data follows it in the queue.
type Message struct {
	Op     Op
	Bytes  uint32
	FD     int32
	Ticket int32
	At     int64
	Step   uint64 // in which a process sent it
	Args   [3]int64
}

const headerBytes = int(unsafe.Sizeof(Message{}))

// Queue is a sequence of messages.
type Queue struct {
	Len  int
	data [1 << 20]byte
}

// HasRoom reports whether a message with this much data fits, and leaves room for a message without data.
func (q *Queue) HasRoom(bytes int) bool { return q.Len+2*headerBytes+padded(bytes) <= len(q.data) }

// Put appends a message.
func (q *Queue) Put(m Message, data []byte) {
	m.Bytes = uint32(len(data))
	*(*Message)(unsafe.Pointer(&q.data[q.Len])) = m
	copy(q.data[q.Len+headerBytes:], data)
	q.Len += headerBytes + padded(len(data))
}

// Get returns the message at an offset, and the offset of the next. The data is valid until the queue is reused.
func (q *Queue) Get(offset int) (m Message, data []byte, next int) {
	m = *(*Message)(unsafe.Pointer(&q.data[offset]))
	offset += headerBytes
	return m, q.data[offset : offset+int(m.Bytes)], offset + padded(int(m.Bytes))
}

func padded(bytes int) int { return (bytes + 7) &^ 7 }
