package runsetup

import (
	"math/rand/v2"
	"os"
	"strconv"

	"senkei/internal/run/usage"
)

// SeedVariable names the environment variable that sets the seed of runs that are not given one.
const SeedVariable = "SENKEI_SEED"

// DefaultSeed returns the value of [SeedVariable], or else a random seed that is short enough to type.
func DefaultSeed() (uint64, error) {
	text := os.Getenv(SeedVariable)
	if text == "" {
		return rand.Uint64N(1_000_000), nil
	}
	seed, err := strconv.ParseUint(text, 10, 64)
	if err != nil {
		return 0, usage.Errorf("%s=%q: write a number, such as 7", SeedVariable, text)
	}
	return seed, nil
}
