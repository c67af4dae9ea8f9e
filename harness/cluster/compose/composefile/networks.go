package composefile

import (
	"cmp"
	"net/netip"
	"slices"
	"strings"

	"github.com/compose-spec/compose-go/v2/types"

	"senkei/harness/cluster/compose/services"
)

// This file converts a compose project's networks. A run has a single network, so every service can reach
// every other. Each service keeps its DNS names and its static address.

// addNames sets s.Aliases to every name by which other services would reach s under Compose. It also sets
// s.Links, and s.Address if the service has a fixed address. The aliases include container_name, because Senkei gives
// the container itself a different name in each run.
func (c *converter) addNames(path string, in types.ServiceConfig, s *services.Service) {
	names := []string{in.Name, s.Hostname, cmp.Or(in.ContainerName, c.parsed.Name+"-"+in.Name+"-1")}
	if in.DomainName != "" {
		names = append(names, s.Hostname+"."+in.DomainName)
	}
	for _, link := range in.Links {
		service, alias, renamed := strings.Cut(link, ":")
		if _, enabled := c.parsed.Services[service]; enabled && renamed {
			s.Links = append(s.Links, services.Link{Service: service, Alias: alias})
		}
	}
	for _, network := range sortedKeys(in.Networks) {
		joined := in.Networks[network]
		if joined == nil {
			continue
		}
		field := path + "networks." + network + "."
		c.checkFields(field, joined, serviceNetworkFields)
		names = append(names, joined.Aliases...)
		if joined.Ipv4Address != "" {
			c.fixAddress(field+"ipv4_address", s, joined.Ipv4Address, c.parsed.Networks[network])
		}
	}
	// Docker's DNS also answers for NAME.NETWORK.
	s.Aliases = slices.Clone(names)
	for network := range in.Networks {
		for _, name := range names {
			s.Aliases = append(s.Aliases, name+"."+c.parsed.Networks[network].Name)
		}
	}
	slices.Sort(s.Aliases)
	s.Aliases = slices.Compact(s.Aliases)
}

// fixAddress parses text as an IP address, and makes it the static address of s.
//
// The address must lie in one of the subnets of the given network, and that subnet becomes the project's
// subnet. A run has only one network, so fixAddress refuses an address that would need a second subnet.
func (c *converter) fixAddress(field string, s *services.Service, text string, network types.NetworkConfig) {
	address, err := netip.ParseAddr(text)
	if err != nil {
		c.refuse(field, "is no address: %v", err)
		return
	}
	for _, pool := range network.Ipam.Config {
		subnet, err := netip.ParsePrefix(pool.Subnet)
		if err != nil || !subnet.Contains(address) {
			continue
		}
		subnet = subnet.Masked() // newer Docker daemons refuse host bits, as in 10.0.0.10/24
		if c.out.Subnet.IsValid() && c.out.Subnet != subnet {
			c.refuse(field, "is in a second subnet, but a run has one network; keep the fixed addresses of one")
			return
		}
		s.Address = address
		c.out.Subnet = subnet
		c.out.Gateway, _ = netip.ParseAddr(pool.Gateway) // if there is none, the daemon chooses
		return
	}
	c.refuse(field, "is in no subnet of its network; add one under ipam")
}

// mergeNetworks validates the project's networks. In a run, they are all replaced by the run's single network.
func (c *converter) mergeNetworks() {
	names := sortedKeys(c.parsed.Networks)
	for _, name := range names {
		c.checkFields("networks."+name+".", c.parsed.Networks[name], networkFields)
		if driver := c.parsed.Networks[name].Driver; driver != "" && driver != "bridge" {
			c.inert = append(c.inert, "networks."+name+".driver")
		}
		c.checkAddressPools("networks."+name+".ipam.", c.parsed.Networks[name].Ipam)
	}
	if len(names) > 1 {
		c.out.Notes = append(c.out.Notes, "One network replaces "+strings.Join(names, ", "))
	}
}

// checkAddressPools reports the subnets that the run does not create. It creates one only for fixed addresses, because
// a subnet that the file chooses keeps other runs and Compose itself from using the file at the same time.
func (c *converter) checkAddressPools(path string, ipam types.IPAMConfig) {
	c.checkFields(path, ipam, ipamFields)
	for _, pool := range ipam.Config {
		c.checkFields(path+"config.", pool, poolFields)
		subnet, err := netip.ParsePrefix(pool.Subnet)
		if err == nil && subnet.Masked() != c.out.Subnet {
			c.out.Notes = append(c.out.Notes,
				"The subnet "+pool.Subnet+" is not used, as no service has an ipv4_address in it")
		}
	}
}
