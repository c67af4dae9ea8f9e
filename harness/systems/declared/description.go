package declared

import "senkei/harness/systems/declared/description"

// Description is the parsed YAML description of a store, as [ReadFile] returns it and [New] takes it.
type Description = description.Description

// ReadFile reads the description in a file. Paths in it are relative to the file's folder. To override the
// description's variables, use [description.ReadFile].
func ReadFile(path string) (*Description, error) { return description.ReadFile(path, nil) }
