package help

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestHelpPrintsOnlyTheSectionThatALinkNames(t *testing.T) {
	const section = "## Use `tls`, or not\n```yaml\n# a comment\n```\n### Keys\n"
	const page = "# Title\n" + section + "## Next\n"

	require.Equal(t, section, pageSection(page, "use-tls-or-not"))
	require.Contains(t, pageSection(page, "a-comment"), page+"\nThis page has no section")
	require.Equal(t, page, pageSection(page, ""))
}
