//go:build aged

package aged

import (
	"crypto/rand"
	"fmt"
	"net/http"
	"os"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/floeberg/floeberg/test/helpers/client"
	"github.com/floeberg/floeberg/test/helpers/cluster"
	"github.com/floeberg/floeberg/test/helpers/must"
)

const (
	userGroups = 30
	// A request that contains the placeholder {new} is repeated changeRepeats times. Any other request is repeated for
	// about sampleTime.
	changeRepeats, sampleTime = 20, 200 * time.Millisecond
)

// caller is a principal that sends its requests to one follower.
type caller struct {
	*client.Client
	node   *cluster.Node
	header http.Header
	// prefix makes the names of new objects unique.
	prefix string
}

func (s *site) newCaller(node int, key string) *caller {
	return &caller{
		Client: s.At(node).With(func(o *client.Options) { o.Token = key }), node: s.Nodes[node], prefix: "new" + strings.ToLower(rand.Text()[:8]),
		header: http.Header{"Cookie": {"floeberg_key=" + key}, "X-Iceberg-Access-Delegation": {"vended-credentials"}},
	}
}

func (s *site) measureRequests(selected *regexp.Regexp) {
	groups := []string{userTeam}
	for len(groups) < userGroups {
		groups = append(groups, fmt.Sprint("directory", len(groups)))
	}
	var user struct{ Key string }
	check(s.b, must.Send(s.b, s.admin, post(management+"/keys", object{"name": "user-" + strings.ToLower(rand.Text()), "groups": groups, "force": true})).Decode(&user))
	var history struct {
		Oldest int `json:"oldest_revision"`
		Newest int `json:"newest_revision"`
		Bytes  int
	}
	s.get(management+"/history", &history)
	text, err := os.ReadFile("requests.txt")
	check(s.b, err)
	expand := strings.NewReplacer("{prefix}", "default", "{warehouse}", "default", "{namespace}", userTeam, "{table}", "table0",
		"{groups}", `["`+strings.Join(groups, `","`)+`"]`, "{past}", fmt.Sprint("r", (history.Oldest+history.Newest)/2))
	follower := s.Follower(s.b)
	admin, member := s.newCaller(follower, cluster.Key), s.newCaller(follower, user.Key)
	fmt.Printf("\nHistory: %d revisions, %d MB\n\n", history.Newest-history.Oldest, history.Bytes>>20)
	fmt.Println("| request | admin: first, ms | median, ms | CPU, ms | reads | rows | user: first, ms | median, ms | CPU, ms | reads | rows |\n| --- |" + strings.Repeat(" --: |", 10))
	for line := range strings.Lines(string(text)) {
		name, request, ok := strings.Cut(strings.TrimSpace(line), " | ")
		if !ok || strings.HasPrefix(line, "#") || !selected.MatchString(line) {
			continue
		}
		request = expand.Replace(request)
		fmt.Printf("| %s | %s | %s |\n", name, s.measure(admin, request), s.measure(member, request))
	}
	fmt.Printf("\nRoutes that are left out: %s\n", strings.Join(s.routesMissingIn(string(text)), ", "))
}

// measure sends the request in line repeatedly, and returns its measurements as five cells of a Markdown table.
func (s *site) measure(c *caller, line string) string {
	send := func(i int) (*client.Response, time.Duration) {
		parts := strings.SplitN(strings.NewReplacer("{new}", fmt.Sprint(c.prefix, i), "{now}", fmt.Sprint(time.Now().UnixMilli())).Replace(line)+" ", " ", 3)
		began := time.Now()
		res := must.Send(s.b, c.Client, client.Request{Method: parts[0], Path: parts[1], Body: parts[2], Header: c.header})
		return res, time.Since(began)
	}
	res, first := send(0)
	if res.Status == http.StatusForbidden || res.Status == http.StatusNotFound { // the route is for admins, or a new catalog lacks the object
		return fmt.Sprintf("status %d | | | |", res.Status)
	}
	var times []time.Duration
	beforeScrape, before := s.scrape(c.node), s.scrape(c.node)
	cpu, began := s.cpuTime(s.Nodes...), time.Now()
	for more := true; more; {
		res, took := send(len(times) + 1)
		if res.Status >= http.StatusMultipleChoices {
			s.b.Errorf("%s: %s", line, res)
			return fmt.Sprintf("status %d | | | |", res.Status)
		}
		times = append(times, took)
		if more = time.Since(began) < sampleTime; strings.Contains(line, "{new}") {
			more = len(times) < changeRepeats
		}
	}
	cpu = s.cpuTime(s.Nodes...) - cpu
	after, n := s.scrape(c.node), float64(len(times))
	count := func(name string) float64 { // A scrape reads the state too.
		name = "floeberg_pebble_" + name + "_total"
		return max(after[name]-before[name]-(before[name]-beforeScrape[name]), 0) / n
	}
	slices.Sort(times)
	return fmt.Sprintf("%.1f | %.1f | %.1f | %.0f | %.0f", ms(first), ms(times[len(times)/2]), ms(cpu)/n, count("gets")+count("iterators"), count("rows_scanned"))
}

// routesMissingIn returns the routes for which text contains no request. It considers both the OpenAPI description and
// the Iceberg protocol.
func (s *site) routesMissingIn(text string) []string {
	var served struct {
		Endpoints []string
		Paths     map[string]object
	}
	s.get("/v1/config", &served)
	s.get("/openapi.json", &served)
	routes := served.Endpoints
	for path, methods := range served.Paths {
		delete(methods, "parameters")
		for method := range methods {
			routes = append(routes, strings.ToUpper(method)+" "+path)
		}
	}
	slices.Sort(routes)
	parameter := regexp.MustCompile(`\{.*?\}`)
	return slices.DeleteFunc(routes, func(route string) bool {
		return regexp.MustCompile(parameter.ReplaceAllString(route, `[^/\s]+`) + `[?\s]`).MatchString(text)
	})
}
