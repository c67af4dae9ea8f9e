package composefile

import (
	"net"
	"net/netip"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"testing"

	"github.com/compose-spec/compose-go/v2/types"
	"github.com/stretchr/testify/require"

	"senkei/harness/cluster/compose/services"
)

// folderWith returns a new folder with the given files: a name, then its text, and so on.
func folderWith(t *testing.T, files ...string) string {
	folder := filepath.Join(resolve(t.TempDir()), "shop")
	for i := 0; i < len(files); i += 2 {
		path := filepath.Join(folder, files[i])
		require.NoError(t, os.MkdirAll(filepath.Dir(path), 0o755))
		require.NoError(t, os.WriteFile(path, []byte(files[i+1]), 0o644))
	}
	return folder
}

func load(t *testing.T, folder string, allow ...string) *services.Project {
	p, err := Load(t.Context(), Options{Paths: []string{folder}, Allow: allow})
	require.NoError(t, err)
	return p
}

const cluster = `version: "3.8"
x-node: &node
  image: store:${TAG:-1}
  env_file: node.env
  labels: {team: storage}
  depends_on: {init: {condition: service_completed_successfully}}
services:
  init: {image: tools}
  db1:
    <<: *node
    hostname: first
    container_name: shop-first
    ports: ["53:53/udp", "8001:8000"]
    networks: {back: {aliases: [db], ipv4_address: 10.9.0.11}}
  debug: {image: tools, profiles: [debug], privileged: true}
networks:
  back: {ipam: {config: [{subnet: 10.9.0.10/24}]}}
`

func TestLoadResolvesWhatComposeResolves(t *testing.T) {
	p := load(t, folderWith(t, "docker-compose.yml", cluster, "node.env", "MODE=raft\n", ".env", "TAG=2\n",
		"docker-compose.override.yml", "services: {db1: {command: serve --fast}}"))
	db := p.Service("db1")
	require.Len(t, p.Services, 2)
	require.Equal(t, "store:2", db.Image)
	require.Equal(t, []string{"serve", "--fast"}, db.Command)
	require.Equal(t, []string{"MODE=raft"}, db.Env)
	require.Equal(t, []int{8000, 53}, db.Ports)
	require.False(t, db.IsUDPOnly)
	require.Subset(t, db.Aliases, []string{"db1", "first", "shop-first", "db", "db1.shop_back"})
	require.Equal(t, netip.MustParseAddr("10.9.0.11"), db.Address)
	require.Equal(t, netip.MustParsePrefix("10.9.0.0/24"), p.Subnet)
	require.True(t, p.IsJob("init"))
	require.Equal(t, []string{"One network replaces back, default", "Without effect here: labels"}, p.Notes)
}

func TestAFileFromWindowsLoadsLikeACleanOne(t *testing.T) {
	clean := load(t, folderWith(t, "compose.yaml", cluster, "node.env", "MODE=raft\n"))
	saved := "\ufeff" + strings.ReplaceAll(cluster, "\n", "\r\n")
	require.Equal(t, clean, load(t, folderWith(t, "compose.yaml", saved, "node.env", "\ufeffMODE=raft\r\n")))
}

func TestEveryUnsupportedFieldIsNamedAtOnce(t *testing.T) {
	_, err := Load(t.Context(), Options{Paths: []string{folderWith(t, "compose.yaml", `
services:
  a: {image: x, network_mode: host, privileged: true, pid: host, cap_add: [sys_admin]}
  b: {image: x, deploy: {replicas: 3}, volumes: ["old:/data"], build: {context: ., ssh: [default]}}
  a-net: {image: x, volumes: ["far:/data", "twin:/twin"]}
volumes:
  old: {driver_opts: {type: tmpfs, device: tmpfs}}
  far: {driver_opts: {type: none, o: bind, device: ./data}}
  twin: {driver_opts: {type: none, o: bind, device: ./data}}
`)}})
	for _, field := range []string{
		"services.a.network_mode", "services.a.privileged", "services.a.pid", "services.a.cap_add",
		"services.b.deploy.replicas", "services.b.build.ssh", "volumes.old.driver_opts",
		"services.a-net", "volumes.twin.driver_opts",
	} {
		require.ErrorContains(t, err, field)
	}
}

func TestVolumesThatLiveElsewhereAreReplaced(t *testing.T) {
	p := load(t, folderWith(t, "compose.yaml", `
services:
  a: {image: x, volumes: ["bound:/1", "far:/2", "old:/3", "plain:/4"]}
volumes:
  bound: {driver: local, driver_opts: {type: none, o: bind, device: ./data}}
  far: {driver: nfs}
  old: {external: true, name: production}
  plain: {driver: local}
`))
	require.Equal(t, []services.Mount{
		{Source: "bound", Target: "/1"}, {Source: "far", Target: "/2"},
		{Source: "old", Target: "/3"}, {Source: "plain", Target: "/4"},
	}, p.Service("a").Mounts)
	require.Empty(t, p.Copies)
	require.Equal(t, []string{"New, empty volumes replace these, whose own data stays untouched: bound, far, old"}, p.Notes)
}

func TestAnUnsetVariableIsNamed(t *testing.T) {
	folder := folderWith(t, "compose.yaml", `services: {app: {image: "${SENKEI_TEST_UNSET}"}}`)
	_, err := Load(t.Context(), Options{Paths: []string{folder}})
	require.ErrorContains(t, err, "SENKEI_TEST_UNSET")
}

func TestWritablePathsAreCopied(t *testing.T) {
	folder := folderWith(t, "work/n1/seed", "1", "conf/a", "2", "one.cfg", "3", "compose.yaml", `
services:
  init: {image: x, volumes: [./work:/work, ./new:/new]}
  db: {image: x, volumes: ["./work/n1:/data:ro", "./conf:/conf:ro", ./one.cfg:/one.cfg]}
`)
	in := func(name string) string { return filepath.Join(folder, name) }
	p := load(t, folder)
	require.Equal(t, []string{in("new"), in("one.cfg"), in("work")}, p.Copies)
	require.Equal(t, []services.Mount{
		{Kind: services.Copy, Source: in("work"), Subpath: "n1", Target: "/data", ReadOnly: true},
		{Kind: services.Bind, Source: in("conf"), Target: "/conf", ReadOnly: true},
		{Kind: services.Copy, Source: in("one.cfg"), Target: "/one.cfg", IsFile: true},
	}, p.Service("db").Mounts)
	require.NoDirExists(t, in("new"))
}

func TestSocketsAndSystemPathsNeedPermission(t *testing.T) {
	if runtime.GOOS != "linux" {
		t.Skip("the paths are those of Linux")
	}
	folder := folderWith(t, "compose.yaml", "")
	t.Chdir(folder) // the path of a socket must be short
	socket, err := net.Listen("unix", "own.sock")
	require.NoError(t, err)
	defer socket.Close()
	require.NoError(t, os.Symlink("/proc", "innocent"))

	for _, source := range []string{"./own.sock", "./innocent", "/proc", "/etc/passwd", "/var", "/"} {
		text := "services: {db: {image: x, volumes: ['" + source + ":/mounted:ro']}}"
		require.NoError(t, os.WriteFile("compose.yaml", []byte(text), 0o644))
		_, err := Load(t.Context(), Options{Paths: []string{folder}})
		require.ErrorContains(t, err, "--compose-allow", source)
		require.Equal(t, services.Bind, load(t, folder, source).Services[0].Mounts[0].Kind, source)
	}
}

func TestAFolderThatIsTooLargeToCopyIsRefused(t *testing.T) {
	folder := folderWith(t, "data/big", "", "compose.yaml", "services: {db: {image: x, volumes: [./data:/data]}}")
	require.NoError(t, os.Truncate(filepath.Join(folder, "data", "big"), maxCopyBytes+1))
	_, err := Load(t.Context(), Options{Paths: []string{folder}})
	require.ErrorContains(t, err, "mount it with :ro")
}

func TestARefusalOffersToLeaveOutOnlyAServiceThatIsNoReplica(t *testing.T) {
	const nodes = "services:\n  db1: {image: store}\n  db2: {image: store}\n  proxy: {image: proxy}\n"
	for more, offers := range map[string]int{
		"  charts: {image: charts, privileged: true}":                                                  1,
		"  charts: {image: charts, volumes: ['ram:/v']}\nvolumes: {ram: {driver_opts: {type: tmpfs}}}": 1,
		"  db3: {image: store, privileged: true}":                                                      0,
	} {
		_, err := Load(t.Context(), Options{Paths: []string{folderWith(t, "compose.yaml", nodes+more)}})
		require.Error(t, err)
		require.Equal(t, offers, strings.Count(err.Error(), "leave it out"), err)
	}
	load(t, folderWith(t, "compose.yaml", nodes+"  charts: {image: charts, privileged: true, profiles: [unused]}"))
}

func TestAServiceMayUseTheImageThatAnotherBuilds(t *testing.T) {
	p := load(t, folderWith(t, "compose.yaml", "services: {a: {build: ., image: mine}, b: {image: 'mine:latest'}}"))
	require.NotNil(t, p.Service("b").Build)
}

func TestProjectInTheHomeFolderCannotMountDockersFolder(t *testing.T) {
	for source, refused := range map[string]bool{".": true, "./.docker": true, "./.docker/run": true, "./conf": false} {
		home := folderWith(t, ".docker/run/file", "", "conf/file", "",
			"compose.yaml", "services: {db: {image: store, volumes: ['"+source+":/mnt:ro']}}")
		t.Setenv("HOME", home)
		t.Setenv("USERPROFILE", home)
		_, err := Load(t.Context(), Options{Paths: []string{home}})
		if refused {
			require.ErrorContains(t, err, "your home folder", source)
		} else {
			require.NoError(t, err, source)
		}
		load(t, home, filepath.Join(home, source))
	}
}

func TestSystemPathsAreExemptOnlyInAProjectBelowThem(t *testing.T) {
	if runtime.GOOS != "linux" {
		t.Skip("the paths are those of Linux")
	}
	t.Setenv("HOME", t.TempDir())
	for _, c := range []struct{ project, source, want string }{
		{"/usr/src/shop", "/usr/src/shop/conf", ""},
		{"/usr/src/shop", "/usr/src/other", "a system path"},
		{"/", "/etc/shop", "a system path"},
		{"/var", "/var/lib", "a system path"},
	} {
		conv := converter{parsed: &types.Project{WorkingDir: c.project}}
		require.Equal(t, c.want, conv.danger(c.source), c)
	}
}

func TestMountPointsInAReadOnlyFolderAreReadOnlyToo(t *testing.T) {
	folder := folderWith(t, "ro/disk/a", "", "ro/covered/disk/a", "", "other/a", "", "compose.yaml",
		"services: {db: {image: x, volumes: ['./ro:/ro:ro'], tmpfs: [/ro/covered]}}")
	in := func(name string) string { return filepath.Join(folder, name) }
	parsed, err := parse(t.Context(), []string{in("compose.yaml")}, nil)
	require.NoError(t, err)
	c := converter{parsed: parsed, mountPoints: []string{
		in("ro"), in("ro/disk"), in("ro/disk"), in("ro/covered/disk"), in("ro/gone"), in("other"),
	}}
	p, err := c.project()
	require.NoError(t, err)
	require.Equal(t, []services.Mount{{Kind: services.Bind, Source: in("ro/disk"), Target: "/ro/disk", ReadOnly: true}},
		p.Service("db").Mounts[2:])
}

func TestAFolderStandsForTheFilesInComposeFile(t *testing.T) {
	p := load(t, folderWith(t, ".env", "COMPOSE_PATH_SEPARATOR=,\nCOMPOSE_FILE=more/a.yaml,b.yaml\nTAG=2\n",
		"compose.yaml", "services: {unused: {image: x}}",
		"more/a.yaml", "services: {a: {image: 'x:${TAG}'}}", "b.yaml", "services: {b: {image: x}}"))
	require.Equal(t, []string{"a", "b"}, services.Group{Services: p.Services}.Names())
	require.Equal(t, "x:2", p.Service("a").Image)
}

func TestAServiceWithoutReplicasOnlyLendsItsBuild(t *testing.T) {
	p := load(t, folderWith(t, "compose.yaml", `
services:
  base: {build: ., image: mine, deploy: {replicas: 0}}
  tool: {image: x, scale: 0, privileged: true}
  db: {image: mine, depends_on: [base], links: ["tool:t"]}
`))
	require.Len(t, p.Services, 1)
	require.NotNil(t, p.Service("db").Build)
	require.Empty(t, p.Service("db").DependsOn)
	require.Empty(t, p.Service("db").Links)
}

func TestRestartPolicyOverridesRestart(t *testing.T) {
	for policy, want := range map[string]string{
		"{condition: none}": "no", "{condition: any}": "always", "{condition: on-failure}": "on-failure",
		"{condition: on-failure, max_attempts: 3}": "on-failure:3",
	} {
		text := "services: {job: {image: x, restart: unless-stopped, deploy: {restart_policy: " + policy + "}}}"
		require.Equal(t, want, load(t, folderWith(t, "compose.yaml", text)).Service("job").Restart)
	}
}

func TestDifferencesFromComposeAreNamed(t *testing.T) {
	p := load(t, folderWith(t, "work/a", "", "conf/a", "", "compose.yaml", `
services:
  job: {image: x, volumes: [./work/out:/out, "./conf:/conf:z"]}
  db: {image: x, volumes: ["./work:/work:ro"]}
networks:
  default: {ipam: {config: [{subnet: 10.9.0.0/16, ip_range: 10.9.1.0/24}]}}
`))
	notes := strings.Join(p.Notes, "\n")
	for _, want := range []string{"db does not see", "The subnet 10.9.0.0/16 is not used", "ip_range, selinux"} {
		require.Contains(t, notes, want)
	}
}

func TestInlineConfigIsNotWrittenIntoTheUsersFolder(t *testing.T) {
	folder := folderWith(t, "conf/a", "mine", "compose.yaml", `
services: {db: {image: x, volumes: [./conf:/conf], configs: [{source: a, target: /conf/a}]}}
configs: {a: {content: other}}
`)
	require.Len(t, load(t, folder).Service("db").Files, 1)
	_, err := Load(t.Context(), Options{Paths: []string{folder}, Allow: []string{filepath.Join(folder, "conf")}})
	require.ErrorContains(t, err, "would write /conf/a into your")
}
