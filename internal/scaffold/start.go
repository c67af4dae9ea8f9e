package scaffold

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"senkei/internal/base/textfmt"
	"senkei/internal/scaffold/gosource"
)

// This file drafts the arguments and the environment with which a Go server starts. It names only settings
// that the server's source has.

// A startDraft is the part of a description that starts a node. Its texts are lines of YAML, or of comments.
type startDraft struct {
	Process, Package string
	Others           []string // main packages that may be the server instead
	Nodes            int
	Ports            []string
	PortsComment     string
	FirstStartsAlone bool
	Args, Env, Files []string
	IsDiskless       bool // whether nothing shows that the server writes to a disk
	IsUDPOnly        bool
	Notes            []string // what the server needs, and no setting was found for
	Unused           []string // the settings that keep their defaults

	Coordinator *startDraft // of the program that the nodes need beside them, if any
}

// A settingValue is the template for a setting, with a comment if the user should check it.
type settingValue struct {
	template, comment string
	each              []string       // for a list that takes the remaining arguments: their lines
	repeated          []settingValue // for a flag that is given once for each node: its values
}

// A startPlan holds the decisions on which the values of several settings depend.
type startPlan struct {
	*Server
	known []knownSetting

	ports     []string
	portOf    map[audience]string
	peersPort string // the port at which nodes reach each other
	members   listFormat
	ids       idStyle
	config    configFile
	fixed     []gosource.PortList // the ports that the store chooses itself
	offsets   map[string]string   // for a port that follows from another, such as "peer+1"

	constantPort int // the clients' port, if the source fixes one number for all nodes

	// coordinated is the plan of the nodes, if this is the plan of their coordinator.
	coordinated *startPlan
	// coordinatorSetting is the index of the setting that takes the address of the nodes' coordinator, or -1.
	coordinatorSetting int
}

// draftStart drafts the start of the server. usesHTTP tells whether Senkei's clients speak HTTP to it.
func (s *Server) draftStart(usesHTTP bool) *startDraft {
	p := s.planStart(usesHTTP)
	coordinator := p.planCoordinator()
	d := p.draft()
	if coordinator != nil {
		d.Coordinator = coordinator.draft()
		d.Coordinator.Process = coordinatorRole
		d.IsDiskless = d.IsDiskless && d.Coordinator.IsDiskless
	}
	return d
}

func (s *Server) planStart(usesHTTP bool) *startPlan {
	p := &startPlan{Server: s, known: s.classify(), coordinatorSetting: -1}
	if list := p.find(memberList); list != nil {
		p.members = p.listFormatOf(list.Setting)
	}
	p.ids = p.idStyle()
	p.config = p.findConfigFile()
	p.fixed = p.fixedPorts()
	p.adoptConstantPort()
	p.assignPorts(usesHTTP)
	p.assignOffset()
	return p
}

func (p *startPlan) draft() *startDraft {
	s := p.Server
	values := map[int]settingValue{} // by the index of the setting
	for _, k := range p.known {
		if v := p.valueOf(k); v.template != "" {
			values[k.index] = v
		}
	}
	for i, setting := range s.settings {
		if mode := s.serverMode(setting); mode != "" && values[i].template == "" {
			values[i] = settingValue{template: mode}
		}
	}
	if p.config.texts != nil && p.config.setting >= 0 {
		values[p.config.setting] = settingValue{template: "{{.Data}}/" + p.config.name}
	}

	if p.coordinatorSetting >= 0 {
		values[p.coordinatorSetting] = p.coordinatorValue()
	}

	d := &startDraft{
		Process:          "server",
		Package:          s.Package,
		Nodes:            p.nodeCount(),
		FirstStartsAlone: p.joins(),
		Files:            p.config.lines(len(p.fixed) > 0),
		IsDiskless:       !s.program.MayPersist && p.find(dataPath) == nil,
		IsUDPOnly:        s.program.HasUDPPort && s.program.Listeners == 0 && !s.servesHTTP(),
		Notes:            append(p.notes(), p.missingValues(values)...),
	}
	d.Ports, d.PortsComment = p.portLines()
	d.addSettings(s, values)
	return d
}

// find returns the first setting with the given meaning, or nil.
func (p *startPlan) find(m meaning) *knownSetting {
	i := slices.IndexFunc(p.known, func(k knownSetting) bool { return k.meaning == m })
	if i < 0 {
		return nil
	}
	return &p.known[i]
}

// joins reports whether the cluster forms by nodes that join the first one.
func (p *startPlan) joins() bool { return p.find(joinAddress) != nil && p.find(memberList) == nil }

// valueOf returns the value of a setting. Its template is empty if the setting keeps its default.
func (p *startPlan) valueOf(k knownSetting) settingValue {
	switch k.meaning {
	case nodeID:
		return settingValue{template: p.ids.ownID()}

	case listenAddress:
		return settingValue{template: p.listenValue(k)}

	case listenHost:
		return settingValue{template: `{{.Bind "` + cmp.Or(p.portOf[k.audience], "client") + `"}}`}

	case advertisedAddress:
		port := cmp.Or(p.portOf[k.audience], p.peersPort)
		if k.listsClientPorts() {
			port = cmp.Or(p.portOf[k.audience], "client")
		}
		return settingValue{template: p.schemeOf(k.Setting) + `{{.Addr "` + port + `" .ID}}`}

	case memberList:
		format, port := p.listFormatOf(k.Setting), p.peersPort
		if k.listsClientPorts() {
			port = cmp.Or(p.portOf[k.audience], "client")
		}
		return p.listValue(format, port)

	case clusterSize:
		return settingValue{template: "{{len .Nodes}}"}

	case joinAddress:
		if p.joins() {
			return p.joinValue(k)
		}

	case bootstrapSwitch:
		if p.joins() {
			return settingValue{template: "{{.IsFirst}}"}
		}

	case dataPath:
		looksLikeFile := saysFile.MatchString(k.Usage) || fileExtension.MatchString(k.Default)
		isFile := hasSuffix(k.Name, "file") || (looksLikeFile && !saysFolder.MatchString(k.Usage))
		if isFile || k.index != p.find(dataPath).index {
			return settingValue{template: "{{.Data}}/" + strings.ToLower(strings.TrimLeft(k.Name, "-"))}
		}
		return settingValue{template: "{{.Data}}"}
	}
	return settingValue{}
}

// listValue returns the value of a setting that lists the named port of the nodes.
func (p *startPlan) listValue(format listFormat, port string) settingValue {
	role, ids := "", p.ids
	if nodes := p.coordinated; nodes != nil {
		role, port, ids = nodeRole, nodes.peersPort, nodes.ids
	}

	v := settingValue{template: format.template(port, role, ids), comment: format.doubt()}
	if role == "" {
		v.each = format.argumentPerNode(port)
		v.comment = strings.TrimPrefix(v.comment+"; "+format.ownNodeDoubt(), "; ")
	}
	if format.isRepeated {
		v.repeated = format.repeated(port, role, ids)
		v.repeated[1].comment = v.comment
	}
	return v
}

// argumentPerNode returns an argument for each of the draft's three nodes, since a template yields only one. A seed may
// choose fewer nodes, which the comment warns of.
func (f listFormat) argumentPerNode(port string) []string {
	var lines []string
	for i := range defaultNodes {
		v := settingValue{template: fmt.Sprintf(`{{index (.Addrs %q) %d}}`, port, i)}
		if f.hasBarePorts {
			v.template = fmt.Sprintf(`{{.AnnouncedPort %q (index .Nodes %d)}}`, port, i)
		}
		if i == 0 {
			v.comment = "EDIT if a node must not list itself; test with --nodes 3"
		}
		lines = append(lines, v.line(""))
	}
	return lines
}

var (
	saysFile      = regexp.MustCompile(`(?i)\bfile\b`)
	saysFolder    = regexp.MustCompile(`(?i)\b(dir|directory|folder)\b`)
	fileExtension = regexp.MustCompile(`\w\.[a-z]+$`)
	urlScheme     = regexp.MustCompile(`^[a-z]+://`)
)

// schemeOf returns the scheme that a setting's address must have, such as "http://", or "".
func (p *startPlan) schemeOf(s gosource.Setting) string {
	scheme := urlScheme.FindString(s.Default)
	if examples := p.examples(s); s.Default == "" && len(examples) > 0 {
		scheme = urlScheme.FindString(examples[0])
	}
	if hasSuffix(s.Name, "url") || hasSuffix(s.Name, "urls") {
		return cmp.Or(scheme, "http://")
	}
	return scheme
}

// listenValue returns the template of an address, of a port or of a host, whichever the setting takes.
func (p *startPlan) listenValue(k knownSetting) string {
	port := p.portOf[k.audience]
	if port == "" {
		return ""
	}

	showsAddress := slices.ContainsFunc(append(p.examples(k.Setting), k.Default), exampleAddress.MatchString)
	hasPortBeside := slices.ContainsFunc(p.known, func(other knownSetting) bool {
		return other.meaning == listenAddress && other.audience == k.audience && other.index != k.index
	})
	use := p.program.UseOf(k.Setting)
	switch {
	case use.IsInteger || use.IsPort || digits.MatchString(k.Default) || (k.isPortByName() && !showsAddress):
		return `{{.Port "` + port + `"}}`
	case hasPortBeside && !showsAddress:
		return `{{.Bind "` + port + `"}}`
	}
	return p.schemeOf(k.Setting) + `{{.Listen "` + port + `"}}`
}

var saysPeers = regexp.MustCompile(`(?i)\b(raft|peer) (addr|port)`)

func (p *startPlan) joinValue(k knownSetting) settingValue {
	port := "client"
	if saysPeers.MatchString(k.Usage) {
		port = p.peersPort
	}
	v := settingValue{template: `{{if not .IsFirst}}` + p.schemeOf(k.Setting) + `{{.Addr "` + port + `" .First}}{{end}}`}
	if len(p.ports) > 1 {
		v.comment = "EDIT if nodes join at another port"
	}
	return v
}

// modeName matches the names of the settings that choose between a program's server and its client.
var modeName = regexp.MustCompile(`(?i)^(mode|role|type|cmd|command)$`)

// serverMode returns the value of a setting that makes the program a server, or "" if the setting has none.
func (s *Server) serverMode(setting gosource.Setting) string {
	isFirstArgument := setting.Source == gosource.Argument && setting.Position == 0
	if !isFirstArgument && !modeName.MatchString(setting.Name) {
		return ""
	}
	choices := s.program.UseOf(setting).Choices
	if i := slices.IndexFunc(choices, serveWord.MatchString); i >= 0 {
		return choices[i]
	}
	return ""
}

var configName = regexp.MustCompile(`(?i)conf|cfg`)

// notes returns comments on what a node must be told, and no setting was found for.
func (p *startPlan) notes() (notes []string) {
	notes = p.cgoNotes()
	if p.config.examples != nil && p.config.texts == nil {
		notes = append(notes, "EDIT: Senkei did not copy "+p.config.examples[0]+", which is private, may hold a secret, or is no short text.",
			"Write the server's configuration under files: {"+p.config.name+": TEMPLATE}.")
	}
	if p.config.examples == nil {
		notes = append(notes, p.missingSettings()...)
	}
	if p.find(dataPath) == nil {
		notes = append(notes, "The server starts in its data folder, {{.Data}}, and must keep its files there.")
	}
	return notes
}

// missingSettings returns comments on the addresses that no setting was found for.
func (p *startPlan) missingSettings() (notes []string) {
	if len(p.settings) == 0 {
		notes = append(notes, "Senkei found no flag, argument or environment variable in the server's source.")
	}
	if len(p.fixed) > 0 {
		if p.find(nodeID) == nil && p.find(listenAddress) == nil {
			notes = append(notes, `EDIT: tell the server which node it is, such as {{.Number}} or {{.Port "client"}}`)
		}
		return notes
	}

	if p.find(listenAddress) == nil && p.constantPort == 0 && (p.find(memberList) == nil || p.find(nodeID) == nil) {
		notes = append(notes, `EDIT: tell the server where to listen: {{.Listen "client"}}`)
	}
	hasRoles := p.coordinated != nil || p.coordinatorSetting >= 0
	if p.find(memberList) == nil && !p.joins() && !hasRoles {
		notes = append(notes, `EDIT: tell the server its peers, such as {{join "," (.Addrs "`+p.peersPort+`")}}, or write nodes: 1`)
	}

	hasConfig := slices.ContainsFunc(p.settings, func(s gosource.Setting) bool { return configName.MatchString(s.Name) })
	if len(notes) > 0 && (hasConfig || len(p.settings) == 0) {
		notes = append(notes, "If it reads these from a file, write that under files: {NAME: TEMPLATE}, and pass {{.Data}}/NAME.")
	}
	return notes
}

// cgoNotes returns the sentences that warn of a server which needs cgo, or nil.
func (s *Server) cgoNotes() []string {
	if s.program.CgoPackage == "" {
		return nil
	}
	return []string{
		"The server uses " + textfmt.Escape(s.program.CgoPackage) + ", which needs cgo, so it cannot be simulated as it is.",
		`Choose a library in pure Go, or move that code behind "//go:build cgo".`,
		"Or build the server yourself, name it under binary, and use --runtime local.",
	}
}

// saysRequired matches a usage that calls its setting required, without a condition.
var saysRequired = regexp.MustCompile(`(?i)[(\[](required|mandatory)[)\]]|^required[:.]|[,;.] required\.?$`)

// missingValues returns a comment on each setting that the server seems to require, and that has none of the values.
func (p *startPlan) missingValues(values map[int]settingValue) (notes []string) {
	for i, setting := range p.settings {
		if _, isSet := values[i]; isSet || setting.Source == gosource.Argument {
			continue
		}
		isRequired := setting.IsRequired || saysRequired.MatchString(setting.Usage) ||
			(setting.Default == "" && p.program.UseOf(setting).RejectsEmpty)
		if isRequired {
			notes = append(notes, "EDIT: the server seems to require "+describeSetting(setting))
		}
	}
	return notes
}
