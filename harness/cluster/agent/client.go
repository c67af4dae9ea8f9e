package agent

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"reflect"
	"strings"

	"senkei/harness/cluster"
)

// Client calls the agent at Addr (host:port). See Handler for the HTTP routes that it uses.
//
// A link test takes three calls: Client.Expect on the receiving agent, Client.Send on the sending agent, and
// then Client.Heard on the receiving agent.
type Client struct {
	Addr  string
	Token string
	HTTP  *http.Client
}

// Apply replaces all of the agent's rules. It returns nil only after the agent has read the new rules back from the
// kernel.
func (c Client) Apply(ctx context.Context, r Rules) error {
	want := r.normalize()
	body, err := c.do(ctx, http.MethodPut, "/rules", want)
	if err != nil {
		return err
	}
	applied, err := decodeRules(bytes.NewReader(body))
	if err != nil {
		return err
	}
	if !reflect.DeepEqual(applied, want) {
		return fmt.Errorf("asked the agent for the rules %v, it has %v", want, applied)
	}
	return nil
}

// Holds checks that the agent's rules are still in force. It returns nil if the agent responds and the kernel
// still has the rules that were last applied.
func (c Client) Holds(ctx context.Context) error {
	_, err := c.do(ctx, http.MethodGet, "/rules", nil)
	return err
}

// Expect prepares this agent to receive the packets of a link test.
func (c Client) Expect(ctx context.Context, session uint64) error {
	_, err := c.do(ctx, http.MethodPut, "/tests", Hear{Session: session})
	return err
}

// Send makes this agent send the packets of a link test.
func (c Client) Send(ctx context.Context, s Send) error {
	_, err := c.do(ctx, http.MethodPost, "/tests", s)
	return err
}

// Heard finishes a link test on the receiving agent. It waits for the test's packets to arrive, ends the test,
// and returns a summary of the packets that the agent received.
func (c Client) Heard(ctx context.Context, h Hear) (cluster.LinkResult, error) {
	return c.result(ctx, http.MethodDelete, "/tests", h)
}

// Dial makes this agent open a TCP connection to another agent, and returns the result.
func (c Client) Dial(ctx context.Context, d Dial) (cluster.LinkResult, error) {
	return c.result(ctx, http.MethodPost, "/dials", d)
}

// Listens returns nil if a process in the agent's network namespace accepts connections on the TCP port.
func (c Client) Listens(ctx context.Context, port int) error {
	body, err := c.do(ctx, http.MethodGet, fmt.Sprintf("/ports/%d", port), nil)
	if err != nil {
		return err
	}
	var accepted bool
	if err := decode(bytes.NewReader(body), &accepted); err != nil {
		return err
	}
	if !accepted {
		return fmt.Errorf("nothing in the container accepts TCP connections from outside on port %d; "+
			"if that is a UDP port, remove this check", port)
	}
	return nil
}

func (c Client) result(ctx context.Context, method, path string, request any) (cluster.LinkResult, error) {
	body, err := c.do(ctx, method, path, request)
	if err != nil {
		return cluster.LinkResult{}, err
	}
	var result cluster.LinkResult
	err = decode(bytes.NewReader(body), &result)
	return result, err
}

func (c Client) do(ctx context.Context, method, path string, body any) ([]byte, error) {
	text, err := json.Marshal(body)
	if err != nil {
		return nil, err
	}
	req, err := http.NewRequestWithContext(ctx, method, "http://"+c.Addr+path, bytes.NewReader(text))
	if err != nil {
		return nil, err
	}
	req.Header.Set("Authorization", "Bearer "+c.Token)
	// Every request to the agent is idempotent, so let net/http retry it. A retry is needed if net/http picks
	// an idle connection just as the agent is closing it. A nil Idempotency-Key enables the retry without
	// sending the header.
	req.Header["Idempotency-Key"] = nil
	resp, err := c.HTTP.Do(req)
	if err != nil {
		return nil, fmt.Errorf("ask the agent: %w", err)
	}
	defer resp.Body.Close()
	answer, err := io.ReadAll(io.LimitReader(resp.Body, maxBodyBytes))
	if err != nil {
		return nil, fmt.Errorf("read the agent's answer: %w", err)
	}
	if resp.StatusCode != http.StatusOK {
		return nil, fmt.Errorf("the agent answered %s: %s", resp.Status, strings.TrimSpace(string(answer)))
	}
	return answer, nil
}
