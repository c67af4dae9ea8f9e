// Workload is a workload program for examples/gostore. It asserts that acknowledged writes are there in the end. Its
// argument chooses a way to misbehave.
package main

import (
	"bufio"
	"fmt"
	"net/http"
	"os"
	"strings"
	"time"
)

func ask(method, key string) (status int) {
	request, _ := http.NewRequest(method, "http://"+os.Args[2]+"/"+key, strings.NewReader("1"))
	response, err := (&http.Client{Timeout: 10 * time.Second}).Do(request)
	if err != nil {
		return 0
	}
	response.Body.Close()
	return response.StatusCode
}

func main() {
	mode := os.Args[1]

	// Some SDKs empty their file like this.
	file, err := os.Create(os.Getenv("ANTITHESIS_SDK_LOCAL_OUTPUT"))
	if err != nil {
		panic(err)
	}
	always := func(holds bool, message string) {
		fmt.Fprintf(file, `{"antithesis_assert":{"assert_type":"always","hit":true,"condition":%t,"message":%q}}`+"\n", holds, message)
	}

	lines := make(chan string, 2)
	go func() {
		for input := bufio.NewScanner(os.Stdin); input.Scan(); {
			lines <- input.Text()
		}
	}()

	switch mode {
	case "client":
		for range lines {
			always(false, "the client is content")
			fmt.Println(`{"is":"ok"}`)
		}
	case "brief":
		always(true, "it starts")
		return
	}

	fmt.Println("seed", os.Getenv("SENKEI_SEED"))
	var written []string
	for n := 0; len(lines) == 0; n++ {
		if key := fmt.Sprint("own", n); ask("PUT", key) == http.StatusOK {
			written = append(written, key)
		}
		time.Sleep(100 * time.Millisecond)
	}
	if <-lines != "stop" || <-lines != "final" {
		panic("unknown lines")
	}
	if mode == "mute" {
		return
	}

	always(true, "it ends")
	for _, key := range written {
		isKept := ask("GET", key) != http.StatusNotFound
		always(isKept, "a write is kept")
		always(isKept, "a later check holds")
	}
	switch mode {
	case "crash":
		panic("oops")
	case "hang":
		time.Sleep(time.Hour)
	}
}
