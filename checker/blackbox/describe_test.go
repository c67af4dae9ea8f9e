package blackbox

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestMarkupBecomesText(t *testing.T) {
	for markup, want := range map[string]string{
		`<p class="a>b">rev: 3</p><ul><li><B>x</B> = 1<ol><li>old</li></ol></li><li>y</li></ul>`: "rev: 3\n• x = 1\n  • old\n• y",

		"<table><tr><th>k</th><td>v</td></tr><tr><td>&lt;b&gt;</td></tr></table>": "k  v\n<b>",
		"<pre>{\n  &#34;a&#34;: <nil>\n}</pre>":                                   "{\n  \"a\": <nil>\n}",
		`a<br/>b<script>alert(1)</script><img src=x onerror="alert(1)">`:          "a\nb",

		`<svg><g><rect x="1"/><text>1</text><text>2</text></g></svg>`: "1\n2",
		`<label>k</label> <abbr title="x">v</abbr><center>c</center>`: "k v\nc",
		"<p>one<p>two": "one\ntwo",
	} {
		require.Equal(t, want, plainText(markup))
	}
}

func TestTextThatLooksLikeMarkupStays(t *testing.T) {
	for _, text := range []string{"<nil>", "<a> -> <b>", "x < 1 && y > 2", "&{1 2}", "a=1&copy=2", "Set<p>", "<p> -> <q>"} {
		require.Equal(t, text, plainText(text))
	}
}
