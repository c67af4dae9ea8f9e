package declared

import (
	"senkei/harness/cluster/traits"
	"senkei/history"
)

// This file holds the optional interfaces of a system that its description answers by itself.

// ShortLog implements [traits.LogShortener].
func (s *System) ShortLog(set []string) []string { return s.d.ShortLog(set, s.o.Versions) }

// AnnouncesAddresses implements [traits.AddressAnnouncer].
func (s *System) AnnouncesAddresses() bool { return s.d.AnnouncesAddresses() }

// GivenFiles implements [traits.FileGiver].
func (s *System) GivenFiles() []string { return s.d.GivenFiles() }

// StartOrder implements [traits.StartOrderer].
func (s *System) StartOrder(nodes []history.NodeID) [][]history.NodeID { return s.d.StartOrder(nodes) }

// VersionWarnings implements [traits.VersionWarner].
func (s *System) VersionWarnings() []string { return s.d.VersionWarnings(s.o.Versions) }

// SecretSources implements [redact.Source].
func (s *System) SecretSources() []string { return s.d.SecretSources() }

var _ traits.LogShortener = (*System)(nil)

var _ traits.AddressAnnouncer = (*System)(nil)

var _ traits.FileGiver = (*System)(nil)

var _ traits.StartOrderer = (*System)(nil)

var _ traits.VersionWarner = (*System)(nil)
