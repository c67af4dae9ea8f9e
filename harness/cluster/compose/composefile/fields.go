package composefile

import (
	"reflect"
	"slices"
	"strings"
)

// fieldRules says which fields Senkei accepts in one part of a compose file, such as a service. A field is
// either honoured (Senkei implements it) or inert (Senkei ignores it, with a note). Any other field is
// refused. That way, if a later version of the parser adds a field, Senkei cannot drop the field by accident.
type fieldRules struct {
	honoured string // names, separated by spaces
	inert    string // accepted and reported: they cannot change what clients observe in a test
}

var (
	serviceFields = fieldRules{
		honoured: "name profiles image build entrypoint command environment env_file user group_add working_dir " +
			"stop_signal init stdin_open read_only cap_add cap_drop shm_size ulimits restart hostname domainname " +
			"container_name links networks extra_hosts sysctls ports expose volumes tmpfs secrets configs " +
			"healthcheck depends_on extends deploy scale",
		inert: "labels label_file annotations logging tty attach develop pull_policy pull_refresh_after platform " +
			"stop_grace_period mem_limit mem_reservation memswap_limit mem_swappiness cpus cpu_shares cpuset " +
			"cpu_count cpu_percent cpu_period cpu_quota pids_limit oom_kill_disable oom_score_adj dns dns_search dns_opt",
	}
	buildFields = fieldRules{
		honoured: "context dockerfile dockerfile_inline args target",
		inert:    "labels cache_from cache_to no_cache pull tags platforms provenance sbom network",
	}
	deployFields = fieldRules{
		honoured: "replicas restart_policy",
		inert:    "mode labels resources update_config rollback_config placement endpoint_mode",
	}
	restartFields        = fieldRules{honoured: "condition max_attempts", inert: "delay window"}
	bindFields           = fieldRules{honoured: "create_host_path", inert: "selinux propagation recursive"}
	serviceNetworkFields = fieldRules{honoured: "aliases ipv4_address", inert: "priority gw_priority"}
	networkFields        = fieldRules{
		honoured: "name ipam driver attachable",
		inert:    "labels driver_opts external internal enable_ipv4 enable_ipv6",
	}
	ipamFields    = fieldRules{honoured: "config driver", inert: "options"}
	poolFields    = fieldRules{honoured: "subnet gateway", inert: "ip_range aux_addresses"}
	volumeFields  = fieldRules{honoured: "name driver driver_opts external", inert: "labels"} // see checkVolumes
	fileFields    = fieldRules{honoured: "name file environment content", inert: "labels"}
	projectFields = fieldRules{honoured: "name services networks volumes secrets configs"}
)

// remedies holds specific advice for some refused fields. For any other field, the advice is to remove it.
var remedies = map[string]string{
	"network_mode":   "faults need a network of their own; remove it, and let the services use each other's names",
	"privileged":     "it would give the container control of this machine; remove it, or use cap_add",
	"use_api_socket": "it would give the container control of this machine; remove it",
	"volumes_from":   "mount the same named volume in both services",
	"external":       "each run needs new data; remove it",
	"driver_opts":    "each run needs new data; remove it",
}

// checkFields checks that Senkei accepts every field that is set in value, which is a struct or a pointer
// to one. It records an error for each field that rules does not list. It also collects the fields that are
// accepted but have no effect, for a note to the user.
//
// path is the struct's location in the compose file, such as "services.db.".
func (c *converter) checkFields(path string, value any, rules fieldRules) {
	for _, field := range setFields(reflect.Indirect(reflect.ValueOf(value))) {
		switch {
		case slices.Contains(strings.Fields(rules.honoured), field):
		case slices.Contains(strings.Fields(rules.inert), field):
			c.inert = append(c.inert, field)
		case remedies[field] != "":
			c.refuse(path+field, "is not supported: %s", remedies[field])
		default:
			c.refuse(path+field, "is not supported: remove it, or reset it in a second --compose file")
		}
	}
}

// setFields returns the YAML names of the struct's fields that hold a value. It leaves out x- extensions.
func setFields(v reflect.Value) []string {
	if !v.IsValid() {
		return nil
	}
	var names []string
	for i := range v.NumField() {
		field, value := v.Type().Field(i), v.Field(i)
		name, _, _ := strings.Cut(field.Tag.Get("yaml"), ",")
		switch {
		case field.Anonymous:
			names = append(names, setFields(value)...)
		case name == "" || name == "-" || strings.HasPrefix(name, "#"):
		case !isEmpty(value):
			names = append(names, name)
		}
	}
	return names
}

func isEmpty(v reflect.Value) bool {
	if v.Kind() == reflect.Map || v.Kind() == reflect.Slice {
		return v.Len() == 0
	}
	return v.IsZero()
}
