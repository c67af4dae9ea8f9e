package scaffold

import (
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"senkei/internal/scaffold/gosource"
)

// This file drafts the roles of a store whose nodes are told the address of another program of the module, such as a
// coordinator.

// The names of the two roles, which description.yaml.tmpl has too.
const coordinatorRole, nodeRole = "coordinator", "node"

var coordinatorName = regexp.MustCompile(`coordinator|master|controller|tracker|registry|viewser(ver|vice)`)

// findCoordinator sets s.coordinator, if a setting of s takes the address of one of the programs.
func (s *Server) findCoordinator(programs []*Server) {
	for _, other := range programs {
		if other.program.Dir != s.program.Dir && other.program.Mains == 1 && other.listens() && s.addressSettingFor(other) >= 0 {
			s.coordinator = other
			return
		}
	}
}

// addressSettingFor returns the index of the setting that takes the address of a coordinator, or -1.
func (s *Server) addressSettingFor(coordinator *Server) int {
	word := coordinatorName.FindString(filepath.Base(coordinator.program.Dir))
	if word == "" {
		return -1
	}

	return slices.IndexFunc(s.settings, func(setting gosource.Setting) bool {
		isNamed := strings.Contains(strings.ToLower(setting.Name), word) || strings.HasPrefix(strings.ToLower(setting.Usage), word)
		isAddress := exampleAddress.MatchString(setting.Default) || saysAddress.MatchString(setting.Usage) ||
			addressField.MatchString(setting.Name)
		return isNamed && isAddress && setting.Type == gosource.Text
	})
}

// planCoordinator returns the plan for the coordinator of p's nodes, and adds its address to p. It returns nil if there is
// none, or if either role would need lists of ports, which cannot be guessed for both.
func (p *startPlan) planCoordinator() *startPlan {
	if p.coordinator == nil {
		return nil
	}
	coordinator := p.coordinator.planStart(false)
	if p.sharesLocalhost() || coordinator.sharesLocalhost() {
		return nil
	}

	coordinator.coordinated = p
	p.coordinatorSetting = p.addressSettingFor(p.coordinator)
	return coordinator
}

// coordinatorValue returns the value of the setting that takes the coordinator's address.
func (p *startPlan) coordinatorValue() settingValue {
	scheme := p.schemeOf(p.settings[p.coordinatorSetting])
	return settingValue{template: scheme + `{{index (.Addrs "client" "` + coordinatorRole + `") 0}}`}
}
