package maelstrom

import (
	"bufio"
	"encoding/json"
	"fmt"
	"os"
	"strings"
	"testing"
	"time"
)

// TestMain lets the test binary act as a node: "node HABIT".
func TestMain(m *testing.M) {
	if len(os.Args) == 3 && os.Args[1] == "node" {
		(&testNode{habit: os.Args[2], values: []any{}}).run()
		return
	}
	os.Exit(m.Run())
}

// testNode serves echo, broadcast, lin-kv and txn-rw-register. It passes each broadcast on once, without retries. Its
// habit selects a way to misbehave.
type testNode struct {
	hasGarbled bool
	habit      string
	id         string
	nodes      []any
	values     []any
	served     int // requests from clients
}

type fields = map[string]any

func (n *testNode) send(dest string, body fields) {
	line, _ := json.Marshal(fields{"src": n.id, "dest": dest, "body": body})
	fmt.Printf("%s\n", line)
}

func (n *testNode) sendToAll(body fields) {
	for _, other := range n.nodes {
		n.send(other.(string), body)
	}
}

func (n *testNode) run() {
	fmt.Fprintln(os.Stderr, "the node is up")
	hasBroadcast := false
	for lines := bufio.NewScanner(os.Stdin); lines.Scan(); {
		var m struct {
			Src  string
			Body fields
		}
		if err := json.Unmarshal(lines.Bytes(), &m); err != nil {
			panic(err)
		}
		if isClient(m.Src) {
			n.served++
		}
		if n.habit == "stall" && hasBroadcast {
			fmt.Fprintln(os.Stderr, "the main loop died")
			time.Sleep(time.Hour)
		}
		hasBroadcast = hasBroadcast || m.Body["type"] == "broadcast"
		if n.habit == "ping" {
			n.ping(m.Src)
		}
		if reply := n.handle(m.Body); reply != nil {
			if reply["type"] == nil {
				reply["type"] = fmt.Sprint(m.Body["type"], "_ok")
			}
			reply["in_reply_to"] = m.Body["msg_id"]
			n.send(m.Src, reply)
		}
	}
}

// ping follows each request with a round number to all nodes. The rounds lag behind the broadcast values.
func (n *testNode) ping(from string) {
	if isClient(from) {
		n.sendToAll(fields{"type": "hello", "round": n.served})
	}
}

func (n *testNode) handle(request fields) (reply fields) {
	switch request["type"] {
	case "init":
		n.id, n.nodes = request["node_id"].(string), request["node_ids"].([]any)
		if n.habit == "ignore-init" {
			return nil
		}
		if n.habit == "copy-init" {
			return fields{"node_id": n.id}
		}
		fallthrough
	case "topology":
		if n.habit == "greet" {
			n.sendToAll(fields{"type": "hello"})
		}
	case "hello":
		return nil
	case "echo":
		return n.echo(request["echo"])
	case "broadcast":
		n.sendToAll(fields{"type": "gossip", "value": request["message"]})
		if n.habit == "refuse-some" && request["message"] == 1.0 {
			return fields{"type": "error", "code": 13}
		}
	case "gossip":
		n.values = append(n.values, request["value"])
		return nil
	case "read":
		if request["key"] != nil && n.habit == "zero" {
			return fields{"value": 0}
		}
		if request["key"] != nil { // lin-kv, which forgets every write
			return fields{"type": "error", "code": 20}
		}
		if n.habit == "refuse-reads" {
			return fields{"type": "error", "code": 10}
		}
		if n.habit == "garble-a-read" && !n.hasGarbled {
			n.hasGarbled = true
			return fields{"messages": "many"}
		}
		return fields{"messages": n.values}
	case "txn": // it forgets every write, and reads 0
		for _, step := range request["txn"].([]any) {
			if step := step.([]any); step[0] == "r" {
				step[2] = 0
			}
		}
		return fields{"txn": request["txn"]}
	case "cas":
		return fields{"type": "error", "code": 22}
	}
	return fields{}
}

func (n *testNode) echo(text any) fields {
	switch n.habit {
	case "shout":
		text = strings.ToUpper(text.(string))
	case "crash":
		fmt.Fprintln(os.Stderr, "last \x1b[2Jwords")
		os.Exit(3)
	case "chat":
		fmt.Println("got a request")
	case "misaddress":
		n.send("n9", fields{})
	case "endless-line":
		fmt.Print(strings.Repeat("x", lineBytesMax+1))
		time.Sleep(time.Hour)
	case "flood": // it never reads what it sends itself
		for filler := strings.Repeat("x", 1<<20); ; {
			fmt.Printf(`{"src":%q,"dest":%[1]q,"body":{"filler":"%s"}}`+"\n", n.id, filler)
		}
	}
	return fields{"echo": text}
}
