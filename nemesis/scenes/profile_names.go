package scenes

// This file compares the names of fault profiles. Four profiles have one name in live runs and
// another in simulations, such as "partitions" and "partition". Every command accepts both names.

// simulatedProfiles maps the name that live runs use for a fault profile to the name that simulations use.
var simulatedProfiles = map[string]string{
	"partitions": "partition",
	"disks":      "disk",
	"clocks":     "clock",
	"membership": "member",
}

// IsSameProfile reports whether a and b name the same profile.
func IsSameProfile(a, b string) bool {
	return canonicalProfile(a) == canonicalProfile(b)
}

func canonicalProfile(name string) string {
	if short, ok := simulatedProfiles[name]; ok {
		return short
	}
	return name
}
