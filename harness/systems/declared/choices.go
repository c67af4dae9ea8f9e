package declared

import (
	"regexp"

	"github.com/goccy/go-yaml/ast"
)

// fixedFields are read once for all seeds, so they cannot depend on a seed's choices.
var fixedFields = []string{"system", "promise", "nodes", "quorum", "times", "endpoints", "compose"}

// checkChoices validates the choices section. The trees are those of the description and of its base, if any.
func (d *Description) checkChoices(vars variables, trees ...ast.Node) error {
	for _, c := range d.Choices {
		if _, ok := vars[c.Name.text]; !ok {
			return c.Name.errorf("choices: %s is no variable: give it a default under vars", c.Name)
		}
		if len(c.Value) == 0 {
			return c.Name.errorf("choices: %s has no values: list some, such as [10, 100]", c.Name)
		}
		use := regexp.MustCompile(`\.Vars\.` + c.Name.text + `\b`)
		for _, tree := range trees {
			for _, field := range fixedFields {
				if n := fieldNode(tree, field); n != nil && use.MatchString(n.String()) {
					return c.Name.errorf("choices: %s is used in %s, which is the same for all seeds: use --set", c.Name, field)
				}
			}
		}
	}
	return nil
}
