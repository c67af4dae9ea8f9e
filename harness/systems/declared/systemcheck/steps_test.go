package systemcheck

import (
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"senkei/harness/systems/declared"
	"senkei/harness/systems/declared/description"
	"senkei/internal/dev/golden"
)

// versionedStore compares versions instead of values, with the requests of the guide's recipe.
type versionedStore struct {
	restartsVersions bool // a delete forgets the key's version
	hashesValues     bool // the version depends only on the value, as an ETag may
	ignoresVersion   bool
	locksOnRead      bool // a request with the query "lock" makes the key refuse plain writes until a conditional one

	values   map[string]string
	versions map[string]int
	isLocked bool
}

func (s *versionedStore) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	key, wanted := r.URL.Path, r.URL.Query().Get("version")
	value, exists := s.values[key]
	version := 0
	if exists {
		version = s.versions[key]
	}

	switch {
	case r.Method == http.MethodGet && !exists:
		w.WriteHeader(http.StatusNotFound)
	case r.Method == http.MethodGet:
		s.isLocked = s.isLocked || s.locksOnRead && r.URL.Query().Has("lock") && strings.Contains(key, "race")
		fmt.Fprintf(w, `{"value": %s, "version": %d}`, value, version)
	case r.Method == http.MethodDelete:
		delete(s.values, key)
		if s.restartsVersions {
			delete(s.versions, key)
		}
	case wanted == "" && s.isLocked:
		w.WriteHeader(http.StatusLocked)
	case wanted != "" && wanted != strconv.Itoa(version) && !s.ignoresVersion:
		w.WriteHeader(http.StatusConflict)
	default:
		body, _ := io.ReadAll(r.Body)
		s.values[key], s.isLocked = string(body), false
		s.versions[key]++
		if s.hashesValues {
			s.versions[key], _ = strconv.Atoi(string(body))
		}
	}
}

// checkRecipe checks the guide's recipe against s, after replacing each odd string in it by the next. It returns the
// validation and its brief log.
func checkRecipe(t *testing.T, s *versionedStore, oldnew ...string) (*Validation, string) {
	page, err := os.ReadFile("../../../../docs/guide/systems.md")
	require.NoError(t, err)
	_, section, _ := strings.Cut(string(page), "\n## A store that compares versions\n")
	_, block, _ := strings.Cut(section, "```yaml\n")
	recipe, _, _ := strings.Cut(block, "```")
	text := strings.NewReplacer(oldnew...).Replace(recipe)
	require.Equal(t, len(oldnew) == 0, text == recipe)

	s.values, s.versions = map[string]string{}, map[string]int{}
	server := httptest.NewServer(oneAtATime(s.ServeHTTP))
	defer server.Close()

	d, err := description.Read([]byte(text), "versions.yaml", t.TempDir(), nil)
	require.NoError(t, err)
	var told strings.Builder
	v := NewValidation(d, declared.Options{}, &told)
	v.Brief, v.at = true, clientAt(server.Listener.Addr().String())
	require.NoError(t, v.System().Ready(t.Context(), v.at))

	v.runScript(t.Context(), scripts[0])
	require.Empty(t, v.problems, "one client alone cannot tell")
	v.checkSteps(t.Context())
	return v, told.String()
}

func TestVersionsThatBeginAgainAreAMistake(t *testing.T) {
	v, told := checkRecipe(t, &versionedStore{restartsVersions: true})
	require.Len(t, v.problems, 1)
	require.Empty(t, v.Suspicions())
	golden.Says(t, told)
}

func TestAnIgnoredVersionIsSuspect(t *testing.T) {
	v, _ := checkRecipe(t, &versionedStore{ignoresVersion: true})
	require.Equal(t, v.problems, v.Suspicions())
	golden.Says(t, v.problems)
}

// laterStep makes the recipe's compare-and-set read the key again after it has written.
var laterStep = []string{
	"- {status: 200, is: ok}\n            - {status: 409, is: fail}",
	"- {status: 200, is: next}\n            - {status: 409, is: fail}\n" +
		"        - {http: 'GET /kv/{{.Key}}', answers: [{status: [200, 404], is: ok}]}",
}

func TestVersionsAreCheckedBeforeALaterStep(t *testing.T) {
	v, told := checkRecipe(t, &versionedStore{restartsVersions: true}, laterStep...)
	require.Len(t, v.problems, 1, told)
}

func TestAtomicStepsPass(t *testing.T) {
	for _, row := range []struct {
		name   string
		store  versionedStore
		oldnew []string
	}{
		{name: "versions never repeat"},
		{name: "versions repeat only with the value", store: versionedStore{hashesValues: true}},
		{name: "nothing is deleted", store: versionedStore{restartsVersions: true}, oldnew: []string{"    delete:", "    #"}},
		{name: "a step follows the write", oldnew: laterStep},
	} {
		t.Run(row.name, func(t *testing.T) {
			v, told := checkRecipe(t, &row.store, row.oldnew...)
			require.Empty(t, v.problems)
			require.Empty(t, told)
			require.Contains(t, row.store.values, "/kv/race1w")
		})
	}
}

func TestStepsThatHoldALockGetOnlyANote(t *testing.T) {
	v, told := checkRecipe(t, &versionedStore{locksOnRead: true}, "- http: GET /kv/{{.Key}}", "- http: GET /kv/{{.Key}}?lock")
	require.Empty(t, v.problems)
	require.Contains(t, told, "NOTE: the check could not change the key after step 1")
}
