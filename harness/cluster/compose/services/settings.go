package services

import (
	"maps"
	"os"
	"path"
	"path/filepath"
	"slices"

	"senkei/internal/base/redact"
)

// Settings returns the settings of all services that may be credentials: those in their environments, their commands and
// the files that they are given.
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
				found = append(found, m.settings()...)
			}
		}
	}
	return found
}

// settings returns the settings in the mounted file, or in the files at the top of the mounted folder.
func (m Mount) settings() []redact.Setting {
	const filesMax = 100 // a larger folder holds data, and no configuration

	source := filepath.Join(m.Source, m.Subpath)
	found := redact.ScanPath(roleOf(m.Target), source)
	files, _ := os.ReadDir(source) // it may be a file
	for _, file := range files[:min(len(files), filesMax)] {
		found = append(found, redact.ScanPath(roleOf(path.Join(m.Target, file.Name())), filepath.Join(source, file.Name()))...)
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
