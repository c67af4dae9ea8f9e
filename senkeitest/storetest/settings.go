package storetest

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"time"

	"github.com/spf13/pflag"

	"senkei/harness"
	"senkei/harness/cluster"
	"senkei/internal/run/runcommand"
	"senkei/internal/run/runsetup"
	"senkei/internal/run/runtimes"
)

// settings are the flags of one run, with their values.
type settings struct {
	runsetup.Options
	flags     *pflag.FlagSet
	store     string
	checkTime time.Duration
	memoryMiB uint32
}

// newSettings returns the defaults of "senkei run". sys may be nil.
func newSettings(sys cluster.System) *settings {
	s := &settings{flags: pflag.NewFlagSet("storetest", pflag.ContinueOnError)}
	s.Given = sys
	s.flags.SetOutput(io.Discard)
	runcommand.AddFlags(s.flags, &s.Options)
	s.flags.StringVar(&s.store, "results", "", "")
	s.flags.DurationVar(&s.checkTime, "check-time", runcommand.DefaultCheckTime, "")
	s.flags.Uint32Var(&s.memoryMiB, "memory", runcommand.DefaultMemoryMiB, "")
	return s
}

func (s *settings) parse(args []string) error {
	if err := s.flags.Parse(args); err != nil {
		return err
	}
	switch {
	case s.flags.NArg() > 0:
		return fmt.Errorf("%q is not a flag", s.flags.Arg(0))
	case (s.Given != nil) == s.flags.Changed("system"):
		return errors.New("pass either a system or the flag --system")
	case s.checkTime <= 0 || s.memoryMiB == 0:
		return errors.New("--check-time and --memory must be positive")
	}
	return nil
}

// setTest takes the settings from o, with the defaults of [Run] for its unset fields.
func (s *settings) setTest(o harness.Test) {
	for name, isSet := range map[string]bool{
		"nemesis": true, "nodes": len(o.Nodes) > 0, "op-timeout": o.OpTimeout != 0, "rate": o.Rate != 0,
		"seed": o.Seed != 0, "workload": o.Workload != "", "clients": o.Clients != 0, "keys": o.Keys != 0,
		"ops-per-key": o.OpsPerKey != 0, "time": o.Time != 0,
	} {
		s.flags.Lookup(name).Changed = isSet
	}
	s.Test = o
	s.Workload = cmp.Or(o.Workload, Defaults.Workload)
	s.Clients = cmp.Or(o.Clients, Defaults.Clients)
	s.Keys = cmp.Or(o.Keys, Defaults.Keys)
	s.OpsPerKey = cmp.Or(o.OpsPerKey, Defaults.OpsPerKey)
	s.Time = cmp.Or(o.Time, harness.Duration(10*time.Second))
	s.OpTimeout = cmp.Or(o.OpTimeout, harness.Duration(time.Second))
	if len(o.Nodes) == 0 {
		s.Nodes = Defaults.Nodes
	}
	s.NodeCount = len(s.Nodes)
	s.Runtime = cmp.Or(o.Runtime, runtimes.Auto)
	s.PreferLocal = o.Runtime == ""
}
