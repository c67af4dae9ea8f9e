package models_test

import (
	"flag"
	"os"
	"testing"

	"senkei/checker/checkertest"
)

func TestMain(m *testing.M) {
	flag.Parse()
	for _, cases := range []*int{histories, longer, certificates, decided, ordered, spared, shortcuts} {
		*cases = checkertest.Cases(*cases)
	}
	os.Exit(m.Run())
}
