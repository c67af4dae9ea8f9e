package kubernetes

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"net"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/tools/clientcmd"

	"senkei/internal/campaign"
)

// TestOnARealCluster needs a cluster; see make test-kubernetes. Pods run out of memory, exit with 255
// twice and are removed; the API server cannot be reached for 20 s, and senkei is killed. The
// campaign's result must still equal that of a local run.
func TestOnARealCluster(t *testing.T) {
	senkei := requireCluster(t)
	text, err := os.ReadFile("testdata/trial.yaml")
	require.NoError(t, err)
	c, err := campaign.Read(bytes.NewReader(text))
	require.NoError(t, err)
	cluster, err := Connect()
	require.NoError(t, err)
	dir := t.TempDir()
	began := time.Now()
	say := func(format string, args ...any) {
		t.Logf("%4.0f s: %s", time.Since(began).Seconds(), fmt.Sprintf(format, args...))
	}

	job, err := NewJob(c, campaign.AllNumbers(c), Options{
		Image: "localhost/senkei/accident", Pods: 2, CPU: resource.MustParse("900m"), Memory: resource.MustParse("1Gi"),
	})
	require.NoError(t, err)
	own := &job.Spec.Template.Spec.Containers[0]
	own.Env = append(own.Env, corev1.EnvVar{Name: "ACCIDENTS", Value: "2=255,255;4=memory"}, corev1.EnvVar{Name: "FAILURES", ValueFrom: &corev1.EnvVarSource{
		FieldRef: &corev1.ObjectFieldSelector{
			FieldPath: "metadata.annotations['" + batchv1.JobIndexFailureCountAnnotation + "']",
		},
	}})
	_, err = cluster.jobs.Create(t.Context(), job, metav1.CreateOptions{})
	require.NoError(t, err)
	t.Cleanup(func() { _ = cluster.deleteJob(context.Background(), job.Name, Listener{Tell: func(string) {}}) })

	way := newAPIProxy(t, dir)
	attach := func() *exec.Cmd {
		cmd := exec.Command(senkei, "campaign", "attach", job.Name, "--results", filepath.Join(dir, "farm"))
		cmd.Env = append(os.Environ(), "KUBECONFIG="+way.config)
		cmd.Stdout, cmd.Stderr = os.Stderr, os.Stderr
		require.NoError(t, cmd.Start())
		return cmd
	}
	ended := func() int {
		files, _ := filepath.Glob(filepath.Join(dir, "farm/shards/*.json"))
		return len(files)
	}
	until := func(n int) {
		require.Eventually(t, func() bool { return ended() >= n }, time.Hour, time.Second)
	}

	first := attach()
	until(8)
	say("a running pod is removed: %s", deleteRunningPod(t, cluster))
	until(12)
	way.cut(true)
	say("the API server cannot be reached")
	time.Sleep(20 * time.Second)
	way.cut(false)
	say("it can be reached again")
	until(20)
	require.NoError(t, first.Process.Kill())
	_ = first.Wait()
	say("senkei was killed after %d shards", ended())
	time.Sleep(10 * time.Second)
	second := attach()
	_ = second.Wait()
	say("the campaign has ended")
	require.Equal(t, campaign.ExitFinding, second.ProcessState.ExitCode())

	alone := exec.Command(senkei, "campaign", "run", "testdata/trial.yaml", "--results", filepath.Join(dir, "alone"))
	alone.Stdout, alone.Stderr = os.Stderr, os.Stderr
	_ = alone.Run()
	say("one machine alone has run it")
	there, here := resultIn(t, filepath.Join(dir, "farm")), resultIn(t, filepath.Join(dir, "alone"))
	require.Len(t, there.Done, 49)
	broken := map[int]int{}
	for i := range there.Done {
		require.Equal(t, here.Done[i].Facts, there.Done[i].Facts)
		require.Len(t, there.Done[i].OutcomeHashes, 1)
		if n := len(there.Done[i].Broken); n > 0 {
			broken[i+1] = n
		}
	}
	require.Equal(t, 2, broken[3], "exit code 255, twice")
	require.Equal(t, 1, broken[5], "out of memory")
	require.GreaterOrEqual(t, len(broken), 3, "and a pod that was removed")
}

// requireCluster skips the test unless a cluster is available, and returns the path of senkei.
func requireCluster(t *testing.T) string {
	if os.Getenv("SENKEI_KUBERNETES") == "" {
		t.Skip("no cluster: make test-kubernetes runs this with one")
	}
	senkei, err := filepath.Abs("../../../bin/senkei")
	require.NoError(t, err)
	return senkei
}

// deleteRunningPod deletes one running pod.
func deleteRunningPod(t *testing.T, c *Cluster) string {
	list, err := c.pods.List(t.Context(), metav1.ListOptions{LabelSelector: "app.kubernetes.io/name=senkei"})
	require.NoError(t, err)
	for _, pod := range list.Items {
		if pod.Status.Phase == corev1.PodRunning && pod.DeletionTimestamp == nil {
			require.NoError(t,
				c.pods.Delete(t.Context(), pod.Name, metav1.DeleteOptions{GracePeriodSeconds: new(int64(0))}))
			return pod.Name
		}
	}
	require.Fail(t, "no pod runs")
	return ""
}

func resultIn(t *testing.T, dir string) campaign.Result {
	text, err := os.ReadFile(filepath.Join(dir, "result.json"))
	require.NoError(t, err)
	r, err := campaign.ReadResult(bytes.NewReader(text))
	require.NoError(t, err)
	return r
}

// apiProxy is a TCP proxy to the API server, which a test can cut.
type apiProxy struct {
	config string // the path of a kubeconfig that uses the proxy
	mu     sync.Mutex
	closed bool
	open   []net.Conn
}

func newAPIProxy(t *testing.T, dir string) *apiProxy {
	config, err := clientcmd.NewDefaultClientConfigLoadingRules().Load()
	require.NoError(t, err)
	cluster := config.Clusters[config.Contexts[config.CurrentContext].Cluster]
	server, err := url.Parse(cluster.Server)
	require.NoError(t, err)
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, listener.Close()) })
	cluster.TLSServerName = server.Hostname()
	cluster.Server = "https://" + listener.Addr().String()
	w := &apiProxy{config: filepath.Join(dir, "kubeconfig")}
	require.NoError(t, clientcmd.WriteToFile(*config, w.config))
	go func() {
		for {
			from, err := listener.Accept()
			if err != nil {
				return
			}
			go w.forward(from, server.Host)
		}
	}()
	return w
}

func (p *apiProxy) forward(from net.Conn, address string) {
	defer from.Close()
	to, err := net.Dial("tcp", address)
	if err != nil {
		return
	}
	defer to.Close()
	p.mu.Lock()
	closed := p.closed
	p.open = append(p.open, from, to)
	p.mu.Unlock()
	if closed {
		return
	}
	go func() { _, _ = io.Copy(to, from) }()
	_, _ = io.Copy(from, to)
}

func (p *apiProxy) cut(closed bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.closed = closed
	for _, c := range p.open {
		_ = c.Close()
	}
	p.open = nil
}
