package redact

import (
	"bytes"
	"os"
	"path/filepath"
	"slices"
	"strings"
)

// This file reads the files that may hold credentials, and tells their syntax.

// sourceExtensions are those of the languages in which a word without quotes is never a string.
var sourceExtensions = []string{
	".c", ".cjs", ".cpp", ".cs", ".ex", ".exs", ".go", ".java", ".js", ".kt", ".lua", ".mjs", ".php", ".pl", ".proto", ".py",
	".rb", ".rs", ".ts",
}

// configExtensions are those of configuration files.
var configExtensions = []string{".cfg", ".cnf", ".conf", ".env", ".ini", ".json", ".properties", ".toml", ".xml", ".yaml", ".yml"}

// MayHoldSettings reports whether the name of a file is that of a program, a configuration or a credential.
func MayHoldSettings(name string) bool {
	extension := filepath.Ext(name)
	isProgram := extension == ".sh" || slices.Contains(sourceExtensions, extension)
	return isProgram || slices.Contains(configExtensions, extension) || IsCredentialFile(name)
}

// ScanFile is like [Scan], for the content of the named file.
func ScanFile(name, content string) []Setting {
	firstLine, _, _ := strings.Cut(content, "\n")
	isScript := strings.HasPrefix(firstLine, "#!")

	switch extension := filepath.Ext(name); {
	case slices.Contains(sourceExtensions, extension):
		return scan(content, sourceSyntax)
	case extension == ".sh", isScript && strings.Contains(firstLine, "sh"):
		return scan(content, commandSyntax)
	case isScript:
		return scan(content, sourceSyntax)
	case IsCredentialFile(name) && !strings.ContainsAny(strings.TrimSpace(content), " \n"):
		return []Setting{{"secret", strings.TrimSpace(content)}}
	}
	return scan(content, configSyntax)
}

// FileBytesMax is the size of the largest file that is taken for a configuration or a script.
const FileBytesMax = 1 << 20

// ScanPath is [ScanFile] for the file at path, which the named setting gives. It returns nil unless that is a text file
// which can be read.
func ScanPath(setting, path string) []Setting {
	content := ReadText(path)
	if content == "" {
		return nil
	}

	if IsCredentialFile(setting) {
		path = setting
	}
	return ScanFile(path, content)
}

// ReadText returns the content of the file at path, or "" unless that is a small text file which can be read.
func ReadText(path string) string {
	info, err := os.Stat(path)
	if err != nil || !info.Mode().IsRegular() || info.Size() == 0 || info.Size() > FileBytesMax {
		return ""
	}
	content, err := os.ReadFile(path)
	if err != nil || slices.Contains(content, 0) {
		return ""
	}
	return string(content)
}

// HoldsPrivateKey reports whether the content of a file has a private key in the PEM format.
func HoldsPrivateKey(content []byte) bool { return bytes.Contains(content, []byte("PRIVATE KEY-----")) }
