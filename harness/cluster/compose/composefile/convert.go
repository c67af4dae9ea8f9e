package composefile

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/compose-spec/compose-go/v2/types"

	"senkei/harness/cluster/compose/services"
)

// converter converts a compose file, as parsed by compose-go, to a services.Project. It collects an error for
// every unsupported setting instead of stopping at the first, so that the user can fix them all at once.
//
// To support another field of a service, convert it in the service method, and list it as honoured in
// serviceFields.
type converter struct {
	parsed      *types.Project
	allow       []string
	mountPoints []string // of the host

	out      services.Project
	refusals []error
	inert    []string // names of fields that were set but have no effect
}

func (c *converter) refuse(field, format string, args ...any) {
	c.refusals = append(c.refusals, fmt.Errorf("%s %s", field, fmt.Sprintf(format, args...)))
}

func sortedKeys[V any](m map[string]V) []string { return slices.Sorted(maps.Keys(m)) }

func (c *converter) project() (*services.Project, error) {
	c.shareBuilds()
	for name, s := range c.parsed.Services {
		if s.GetScale() == 0 {
			c.parsed = c.parsed.WithServicesDisabled(name)
		}
	}
	c.parsed = c.parsed.WithoutUnnecessaryResources()
	c.checkFields("", c.parsed, projectFields)
	if len(c.parsed.Services) == 0 {
		return nil, errors.New("it has no service to start; if all have profiles, set COMPOSE_PROFILES")
	}
	c.checkVolumes()
	c.findCopies()
	for _, name := range sortedKeys(c.parsed.Services) {
		c.out.Services = append(c.out.Services, c.service(c.parsed.Services[name]))
	}
	c.mergeNetworks()

	if len(c.inert) > 0 {
		slices.Sort(c.inert)
		c.out.Notes = append(c.out.Notes, "Without effect here: "+strings.Join(slices.Compact(c.inert), ", "))
	}
	return &c.out, errors.Join(c.refusals...)
}

// omissionAdvice offers to leave out each service without which the project would have fewer refusals. It tries that,
// because a refusal may be about a volume or a folder that only this service uses.
func (c *converter) omissionAdvice() (advice string) {
	for _, s := range c.out.Services {
		rest := converter{parsed: c.parsed.WithServicesDisabled(s.Name), allow: c.allow, mountPoints: c.mountPoints}
		_, _ = rest.project() // it collects the refusals
		if len(rest.refusals) < len(c.refusals) {
			advice += c.out.OmissionAdvice(s)
		}
	}
	return advice
}

// hostCapabilities lists the Linux capabilities that would let a container take over the machine. They are refused.
var hostCapabilities = []string{"ALL", "SYS_ADMIN", "SYS_MODULE", "SYS_RAWIO", "DAC_READ_SEARCH", "SYS_BOOT", "SYS_TIME"}

func (c *converter) service(in types.ServiceConfig) *services.Service {
	path := "services." + in.Name + "."
	c.checkFields(path, in, serviceFields)
	c.checkFields(path+"deploy.", in.Deploy, deployFields)
	if other, ok := strings.CutSuffix(in.Name, "-net"); ok && c.parsed.Services[other].Name != "" {
		c.refuse("services."+in.Name, "has the name that Senkei gives the network container of %s; rename it", other)
	}
	if in.GetScale() != 1 {
		c.refuse(path+"deploy.replicas", "or scale is not supported: write one service for each replica")
	}
	for _, capability := range in.CapAdd {
		if slices.Contains(hostCapabilities, strings.TrimPrefix(strings.ToUpper(capability), "CAP_")) {
			c.refuse(path+"cap_add", "has %s, which would give the container control of this machine; remove it",
				capability)
		}
	}
	s := &services.Service{
		Name:       in.Name,
		Image:      in.Image,
		Build:      c.build(path+"build.", in.Build),
		Entrypoint: in.Entrypoint,
		Command:    in.Command,
		Env:        environment(in.Environment),
		User:       in.User,
		Groups:     in.GroupAdd,
		WorkingDir: in.WorkingDir,
		StopSignal: in.StopSignal,
		Init:       in.Init != nil && *in.Init,
		OpenStdin:  in.StdinOpen,
		ReadOnly:   in.ReadOnly,
		CapAdd:     in.CapAdd,
		CapDrop:    in.CapDrop,
		ShmSize:    int64(in.ShmSize),
		Ulimits:    ulimits(in.Ulimits),
		Restart:    c.restart(path, in),
		Hostname:   cmp.Or(in.Hostname, in.Name),
		Domain:     in.DomainName,
		ExtraHosts: slices.Sorted(slices.Values(in.ExtraHosts.AsList(":"))),
		Sysctls:    in.Sysctls,
		Ports:      slices.Concat(portsOf(in, "tcp"), portsOf(in, "udp")),
		IsUDPOnly:  len(portsOf(in, "tcp")) == 0 && len(portsOf(in, "udp")) > 0,
		Health:     health(in.HealthCheck),
		DependsOn:  c.dependencies(in),
	}
	c.addNames(path, in, s)
	c.addMounts(path, in, s)
	c.addSecrets(path, in, s)
	c.addInnerMounts(s)
	return s
}

func (c *converter) build(path string, in *types.BuildConfig) *services.Build {
	if in == nil {
		return nil
	}
	c.checkFields(path, in, buildFields)
	if !filepath.IsAbs(in.Context) {
		c.refuse(path+"context", "is no folder of this machine: build the image yourself, and name it as image")
	}
	dockerfile := in.Dockerfile
	if !filepath.IsAbs(dockerfile) {
		dockerfile = filepath.Join(in.Context, dockerfile)
	}
	return &services.Build{
		Context:    in.Context,
		Dockerfile: dockerfile,
		Inline:     in.DockerfileInline,
		Target:     in.Target,
		Args:       in.Args,
	}
}

// shareBuilds copies Build settings between services. If service A builds an image, and service B only names
// that image, then B gets A's Build settings.
func (c *converter) shareBuilds() {
	for _, builderName := range sortedKeys(c.parsed.Services) {
		builder := c.parsed.Services[builderName]
		if builder.Build == nil {
			continue
		}
		image := cmp.Or(builder.Image, c.parsed.Name+"-"+builder.Name)
		for name, s := range c.parsed.Services {
			if s.Build == nil && strings.TrimSuffix(s.Image, ":latest") == strings.TrimSuffix(image, ":latest") {
				s.Build = builder.Build
				c.parsed.Services[name] = s
			}
		}
	}
}

// restart returns a service's restart policy in Docker's notation. As in Compose, deploy.restart_policy takes
// precedence over restart.
func (c *converter) restart(path string, in types.ServiceConfig) string {
	if in.Deploy == nil || in.Deploy.RestartPolicy == nil {
		return in.Restart
	}
	policy := in.Deploy.RestartPolicy
	c.checkFields(path+"deploy.restart_policy.", policy, restartFields)
	switch {
	case policy.Condition == "none":
		return "no"
	case policy.Condition == "any":
		return "always"
	case policy.Condition == "on-failure" && policy.MaxAttempts != nil:
		return fmt.Sprintf("on-failure:%d", *policy.MaxAttempts)
	default:
		return policy.Condition
	}
}

// environment converts a service's environment variables to a list. A variable without a value is listed by its name
// alone, which makes Docker unset the image's variable of that name.
func environment(in types.MappingWithEquals) []string {
	var env []string
	for _, name := range sortedKeys(in) {
		if in[name] == nil {
			env = append(env, name)
		} else {
			env = append(env, name+"="+*in[name])
		}
	}
	return env
}

func ulimits(in map[string]*types.UlimitsConfig) []services.Ulimit {
	var limits []services.Ulimit
	for _, name := range sortedKeys(in) {
		l := in[name]
		limits = append(limits, services.Ulimit{
			Name: name,
			Soft: int64(cmp.Or(l.Single, l.Soft)),
			Hard: int64(cmp.Or(l.Single, l.Hard)),
		})
	}
	return limits
}

// portsOf returns the service's ports of one protocol, first the published ones and then the exposed ones.
func portsOf(in types.ServiceConfig, protocol string) []int {
	matches := func(name string) bool { return strings.EqualFold(cmp.Or(name, "tcp"), protocol) }

	var ports []int
	for _, p := range in.Ports {
		if matches(p.Protocol) {
			ports = append(ports, int(p.Target))
		}
	}
	for _, exposed := range in.Expose {
		digits, suffix, _ := strings.Cut(exposed, "/")
		if number, err := strconv.Atoi(digits); err == nil && matches(suffix) {
			ports = append(ports, number)
		}
	}
	return ports
}

func health(in *types.HealthCheckConfig) *services.Health {
	if in == nil {
		return nil
	}
	if in.Disable {
		return &services.Health{Test: []string{"NONE"}}
	}
	duration := func(d *types.Duration) time.Duration {
		if d == nil {
			return 0
		}
		return time.Duration(*d)
	}
	h := &services.Health{
		Test:          in.Test,
		Interval:      duration(in.Interval),
		Timeout:       duration(in.Timeout),
		StartPeriod:   duration(in.StartPeriod),
		StartInterval: duration(in.StartInterval),
	}
	if in.Retries != nil {
		h.Retries = int(*in.Retries)
	}
	return h
}

func (c *converter) dependencies(in types.ServiceConfig) []services.Dependency {
	var all []services.Dependency
	for _, name := range sortedKeys(in.DependsOn) {
		if _, enabled := c.parsed.Services[name]; !enabled {
			continue // the parser accepts that only if the dependency is optional
		}
		d := in.DependsOn[name]
		all = append(all, services.Dependency{
			Service:   name,
			Condition: services.Condition(d.Condition),
			Optional:  !d.Required,
		})
	}
	return all
}
