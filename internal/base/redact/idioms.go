package redact

import (
	"regexp"
	"strings"
	"sync"
	"unicode"
)

// This file finds the settings whose name and value are apart, in texts that are not parsed, such as programs and XML.

// idiomParts are the abbreviations in the patterns of idioms.
var idiomParts = strings.NewReplacer(
	"NAME", `(?P<name>[\w.-]+)`,
	"VALUE", `[bru]?(?P<value>`+stringLiteral+`)`,
	"STRING", `(?:`+stringLiteral+`)`,
	"QUOTE", `["']`,
	"OTHERWISE", `(?:\sor\b|\|\||\?\?|\?:)`,
	"END", `[ \t\r]*(?:[,;)}#\n]|//|$)`,
	" ", `\s*`,
)

const stringLiteral = `"(?:[^"\\\n]|\\.)*"|'[^'\n]*'`

// fileIdioms occur in files of any kind.
var fileIdioms = compileIdioms(
	// name="password" value="x"
	`\b(?i:name|key)QUOTE? [=:] QUOTENAMEQUOTE,? QUOTE?(?i:value)QUOTE? [=:] VALUE`,
	// <name>password</name> <value>x</value>
	`<name>NAME</name> <value>(?P<text>[^<]*)<`,
	// secret = """x""", over any number of lines
	`NAME = (?s:"""(?P<text>.*?)"""|'''(?P<text>.*?)''')`,
)

// programIdioms occur in source code.
var programIdioms = compileIdioms(
	// os.getenv("TOKEN", "x") and req.Header.Set("Authorization", "x")
	`(?i:env[\w.]*|header\w*(?:\.set|\.add)?|property|default)\( QUOTENAMEQUOTE , VALUE [,)]`,
	// config.get("password", "x"), but not a section and its key, as in config.get("credentials", "user")
	`\.get\( QUOTE(?P<name>[\w.-]*(?:[^\Ws]|ss))QUOTE , VALUE \)`,
	// token = os.getenv("T", "x")
	`NAME :?= [\w.]*(?i:env)[\w.]*\( STRING , VALUE`,
	// os.getenv("TOKEN") or "x" and process.env.TOKEN || "x"
	`(?P<name>[\w-]+)(?:QUOTE[)\]])? OTHERWISE VALUEEND`,
	// token = args.t or "x"
	`NAME (?::?=|:) [\w.]+(?:[(\[]STRING[)\]])? OTHERWISE VALUEEND`,
	// env::var("TOKEN").unwrap_or("x")
	`QUOTENAMEQUOTE\) \.(?:unwrap_or\w*|orElse)\((?:\|\w*\|)? VALUE`,
	// add_argument("--password", default="x")
	`QUOTE--NAMEQUOTE ,(?:STRING|[^()"'])*?\bdefault [=:] VALUE`,
	// flag.String("password", "x", usage), and the same with a short name
	`\.String(?:Var)?\((?:[^,"\n]+,)? "NAME" , VALUE ,`,
	`\.String(?:Var)?P\((?:[^,"\n]+,)? "NAME" , STRING , VALUE`,
	// api_key: str = "x", var password string = "x" and secret = b"x"
	`NAME(?: : |[\t\x20]+)(?:\w+\[|&(?:'static)? )?(?i:str|string|bytes|final)\b(?:\]| \| \w+)? = VALUE`,
	`NAME = b(?P<value>STRING)`,
	// auth=("app", "x") and SetBasicAuth("app", "x")
	`(?i:(?:auth|credentials)QUOTE? [=:] |basic_?auth)\( (?:STRING|[\w.]+) , VALUE \)`,
)

// compileIdioms compiles patterns in which a space stands for any white space. The group "name" captures the name of a
// setting, which is "password" without that group. "value" captures a string literal, and "text" a value without quotes.
//
// It compiles them at their first use, because commands such as "senkei check" scan nothing.
func compileIdioms(patterns ...string) func() []*regexp.Regexp {
	return sync.OnceValue(func() (idioms []*regexp.Regexp) {
		for _, pattern := range patterns {
			idioms = append(idioms, regexp.MustCompile(idiomParts.Replace(pattern)))
		}
		return idioms
	})
}

// scanIdioms returns the settings that the idioms match in text.
func scanIdioms(idioms []*regexp.Regexp, text string) (found []Setting) {
	for _, idiom := range idioms {
		for _, m := range idiom.FindAllStringSubmatch(text, -1) {
			setting := Setting{Name: "password"}
			for i, group := range idiom.SubexpNames() {
				switch group {
				case "name":
					setting.Name = m[i]
				case "value":
					setting.Value = strings.Join(leadingStrings(m[i]), "")
				case "text":
					setting.Value += strings.TrimSpace(m[i])
				}
			}
			found = append(found, setting)
		}
	}
	return found
}

// isDefaultOfData reports whether a match of programIdioms is how a store reads a field of a request, as
// get("key", "default_key") and get("token", "0") are.
func isDefaultOfData(setting Setting) bool {
	if endsIn(setting.Name, "token") {
		return setting.Value == "0" || setting.Value == "-1"
	}
	return strings.EqualFold(setting.Name, "key") && !strings.ContainsFunc(setting.Value, unicode.IsDigit)
}
