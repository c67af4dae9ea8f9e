package report

import (
	"bytes"
	"crypto/sha256"
	"encoding/base64"
	"fmt"
)

// Policy returns a content security policy that allows only the given style and script sources, such as a
// [Digest]. It forbids the browser to load anything from the network. Even if text from a run were mistaken
// for markup, that text could neither run nor reach the network.
func Policy(styles, scripts string) string {
	return fmt.Sprintf("default-src 'none'; img-src data:; base-uri 'none'; form-action 'none'; style-src %s; script-src %s",
		styles, scripts)
}

// Digest returns the hash of an inline script or style, in the form 'sha256-...'. A content security policy
// that lists this hash allows exactly this text.
func Digest(text string) string {
	sum := sha256.Sum256([]byte(text))
	return "'sha256-" + base64.StdEncoding.EncodeToString(sum[:]) + "'"
}

// Confine adds a content security policy to an HTML page that another program generated. The policy blocks
// loading from the network, lets only the page's first script run, and allows all inline styles.
func Confine(page []byte) ([]byte, error) {
	_, rest, hasScript := bytes.Cut(page, []byte("<script>"))
	script, _, ends := bytes.Cut(rest, []byte("</script>"))
	before, after, hasHead := bytes.Cut(page, []byte("<head>"))
	if !hasScript || !ends || !hasHead {
		return nil, fmt.Errorf("the page to confine has no head or no script")
	}
	head := fmt.Sprintf("<head>\n%s\n<meta http-equiv=\"Content-Security-Policy\" content=\"%s\">\n<link rel=\"icon\" href=\"data:,\">\n",
		Mark, Policy("'unsafe-inline'", Digest(string(script))))
	return bytes.Join([][]byte{before, after}, []byte(head)), nil
}
