package main

// serveEcho implements the echo workload: it replies to each request with the text that the client sent.
func serveEcho(n *node, mistake bool) {
	handle(n, "echo", func(request struct{ Echo, Message string }) (body, error) {
		if mistake {
			// Deliberate mistake: the request has no field named "message", so this is always empty. The JSON
			// decoder does not complain about a missing field.
			return body{"echo": request.Message}, nil
		}
		return body{"echo": request.Echo}, nil
	})
}
