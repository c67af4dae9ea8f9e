package launch

import (
	"fmt"
	"os"
	"runtime"
)

// Machine holds the properties of the real machine that a simulated program can observe. A seed may take another course
// on a machine that differs in them: the architecture decides Go's hash function, and with it the order of a large map.
type Machine struct {
	Arch      string `json:"arch"` // a GOARCH
	PageBytes int    `json:"page_bytes"`
}

// usualPageBytes is the only page size of x86-64.
const usualPageBytes = 4 << 10

// ThisMachine returns the machine on which runs are made now.
func ThisMachine() Machine { return Machine{Arch: runtime.GOARCH, PageBytes: os.Getpagesize()} }

// String returns a name such as "x86-64" or "arm64 with pages of 16 KiB".
func (m Machine) String() string {
	name := m.Arch
	if name == "amd64" {
		name = "x86-64"
	}
	if m.PageBytes != usualPageBytes {
		name += fmt.Sprintf(" with pages of %d KiB", m.PageBytes>>10)
	}
	return name
}

// Difference returns a clause that names the machine of the recorded run and the present one, or "" if they are alike.
func (r Record) Difference(present Machine) string {
	recorded := r.Machine
	switch {
	case r.Build == "": // it is a run of state machines, which see nothing of the machine
		return ""
	case recorded == Machine{}: // its release simulated only on x86-64
		recorded = Machine{Arch: "amd64", PageBytes: usualPageBytes}
	}

	if recorded == present {
		return ""
	}
	return fmt.Sprintf("the run was recorded on %v, and this machine is %v", recorded, present)
}
