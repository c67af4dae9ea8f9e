package kubernetes

import (
	"cmp"
	"context"
	"fmt"

	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/runtime/serializer"
	"k8s.io/client-go/gentype"
	_ "k8s.io/client-go/plugin/pkg/client/auth/oidc" // for kubeconfigs that log in with OIDC
	"k8s.io/client-go/rest"
	"k8s.io/client-go/tools/clientcmd"
)

// Cluster is a client for one namespace of a Kubernetes cluster.
type Cluster struct {
	Namespace string
	jobs      jobs
	pods      pods
	answered  bool // whether the API server has ever answered; only then are requests retried
}

// The interfaces jobs and pods are the parts of the Kubernetes API that Senkei uses. The user needs
// permission to create, get and delete jobs, to list and delete pods, and to get pods/log.
type (
	jobs interface {
		Create(context.Context, *batchv1.Job, metav1.CreateOptions) (*batchv1.Job, error)
		Get(context.Context, string, metav1.GetOptions) (*batchv1.Job, error)
		Delete(context.Context, string, metav1.DeleteOptions) error
	}
	pods interface {
		List(context.Context, metav1.ListOptions) (*corev1.PodList, error)
		Delete(context.Context, string, metav1.DeleteOptions) error
		GetLogs(string, *corev1.PodLogOptions) *rest.Request
	}
)

// Connect finds the cluster as kubectl does: through KUBECONFIG, the kubeconfig in the home directory, or the
// service account of the pod that it runs in.
func Connect() (*Cluster, error) {
	config := clientcmd.NewNonInteractiveDeferredLoadingClientConfig(clientcmd.NewDefaultClientConfigLoadingRules(),
		nil)
	namespace, _, err1 := config.Namespace()
	access, err2 := config.ClientConfig()
	if err := cmp.Or(err1, err2); err != nil {
		return nil, fmt.Errorf("no cluster is known; name a kubeconfig in KUBECONFIG: %w", err)
	}
	access.QPS, access.Burst = 100, 200 // each finished shard costs a request for its log
	batch, err := newRESTClient(access, "/apis", batchv1.SchemeGroupVersion)
	if err != nil {
		return nil, err
	}
	core, err := newRESTClient(access, "/api", corev1.SchemeGroupVersion)
	if err != nil {
		return nil, err
	}
	return &Cluster{
		Namespace: namespace,
		jobs: gentype.NewClient("jobs", batch, parameters, namespace, func() *batchv1.Job {
			return &batchv1.Job{}
		}),
		pods: podClient{gentype.NewClientWithList("pods", core, parameters, namespace,
			func() *corev1.Pod { return &corev1.Pod{} }, func() *corev1.PodList { return &corev1.PodList{} })},
	}, nil
}

// scheme registers only the two Kubernetes API groups that Senkei uses, batch and core. The usual clientset
// of client-go registers all groups, which would add 12 MB to the senkei binary.
var (
	scheme = func() *runtime.Scheme {
		s := runtime.NewScheme()
		for _, add := range []func(*runtime.Scheme) error{batchv1.AddToScheme, corev1.AddToScheme} {
			if err := add(s); err != nil {
				panic(err) // only if two types have the same name
			}
		}
		metav1.AddToGroupVersion(s, schema.GroupVersion{Version: "v1"})
		return s
	}()
	parameters = runtime.NewParameterCodec(scheme)
)

// newRESTClient returns a REST client for one API group.
func newRESTClient(access *rest.Config, path string, group schema.GroupVersion) (rest.Interface, error) {
	own := rest.CopyConfig(access)
	own.APIPath, own.GroupVersion = path, &group
	own.NegotiatedSerializer = serializer.NewCodecFactory(scheme).WithoutConversion()
	return rest.RESTClientFor(own)
}

// podClient adds the log subresource to the generic client for pods.
type podClient struct {
	*gentype.ClientWithList[*corev1.Pod, *corev1.PodList]
}

// GetLogs returns the request for the log of a pod.
func (c podClient) GetLogs(name string, o *corev1.PodLogOptions) *rest.Request {
	return c.GetClient().Get().Namespace(c.GetNamespace()).Resource("pods").Name(name).
		SubResource("log").VersionedParams(o, parameters)
}
