package ops

import (
	"strings"

	"github.com/prometheus/client_golang/prometheus"
	dto "github.com/prometheus/client_model/go"

	"github.com/floeberg/floeberg/ops/traffic"
)

// ClientRequests returns the counts of requests to the Iceberg API since the node started. It includes requests that were refused before
// routing, such as by a rate limit. It omits probes and operators' requests, which would outnumber the clients' requests in a quiet cluster.
func (m *Metrics) ClientRequests() (sum traffic.Counts) {
	all := make(chan prometheus.Metric)
	go func() {
		defer close(all)
		m.requests.Collect(all)
	}()
	for metric := range all {
		var series dto.Metric
		_ = metric.Write(&series) // a histogram returns no error
		labels := map[string]string{}
		for _, pair := range series.GetLabel() {
			labels[pair.GetName()] = pair.GetValue()
		}
		if route := labels["route"]; route != "none" && !strings.HasPrefix(route, "/v1/") {
			continue
		}
		count := series.GetHistogram().GetSampleCount()
		sum.Requests += count
		switch status := labels["status"]; {
		case status >= "500":
			sum.ServerErrors += count
		case status >= "400":
			sum.ClientErrors += count
		}
		for i, bucket := range series.GetHistogram().GetBucket() {
			sum.Within[i] += bucket.GetCumulativeCount()
		}
	}
	return sum
}
