package services

import (
	"maps"
	"path"
	"slices"

	"senkei/internal/base/redact"
)

// Settings returns the settings of all services that may be credentials: those in their environments, their commands and
// the single files that they are given.
func (p *Project) Settings() (found []redact.Setting) {
	for _, s := range p.Services {
		for _, variable := range s.Env {
			found = append(found, redact.ScanArgs([]string{variable})...)
		}
		found = append(found, redact.ScanArgs(slices.Concat(s.Entrypoint, s.Command))...)
		if s.Health != nil {
			found = append(found, redact.ScanArgs(s.Health.Test)...)
		}
		if s.Build != nil {
			for _, name := range slices.Sorted(maps.Keys(s.Build.Args)) {
				if value := s.Build.Args[name]; value != nil {
					found = append(found, redact.Setting{Name: name, Value: *value})
				}
			}
		}

		for _, file := range s.Files {
			found = append(found, redact.ScanFile(roleOf(file.Target), string(file.Content))...)
		}
		for _, m := range s.Mounts {
			if m.Kind == Bind || m.Kind == Copy {
				found = append(found, redact.ScanPath(roleOf(m.Target), m.Source)...)
			}
		}
	}
	return found
}

// roleOf returns the name by which to judge the file at target. Compose puts a service's secrets into one folder.
func roleOf(target string) string {
	if path.Dir(target) == "/run/secrets" {
		return "secret"
	}
	return target
}
