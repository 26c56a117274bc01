package s3

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"
	"time"

	"github.com/minio/minio-go/v7/pkg/credentials"

	"github.com/floeberg/floeberg/internal/base/aws"
	"github.com/floeberg/floeberg/internal/base/trace"
	"github.com/floeberg/floeberg/internal/storage"
)

// stsIssuer gets temporary credentials from a Security Token Service. The credentials have a subset of the permissions
// of a role, or of the node itself in stores without roles.
type stsIssuer struct {
	endpoint url.URL
	region   string
	// partition is the AWS partition in ARNs, such as "aws".
	partition string
	ofAWS     bool
	cfg       storage.STSConfig
	own       *credentials.Credentials
	client    *http.Client
	runner    *storage.Runner
	observe   func(string, time.Duration, error)
	lifetime  atomic.Int64 // lifetime of the most recently issued credentials
	// plainSince holds the Unix time at which the store refused the extended session policy but accepted the plain one. The extended policy adds
	// the actions that SeaweedFS needs. Read grants and write grants are tracked separately.
	plainSince struct{ read, write atomic.Int64 }
}

// plainFor is how long the plain session policy is tried first after the store has refused the extended one. This preference must
// expire. SeaweedFS accepts the plain policy too, so the issuer would never return to the extended one, and the vended credentials
// could never make multipart uploads.
const plainFor = 10 * time.Minute

func newSTSIssuer(cfg storage.Config) (*stsIssuer, error) {
	host, secure, err := parseEndpoint(cfg.S3.Endpoint)
	if err != nil {
		return nil, err
	}
	region := cmp.Or(s3Region(cfg.S3, host), fallbackRegion)
	partition := "aws" // other stores use AWS-style ARNs
	_, ofAWS := awsEndpoint(host)
	if ofAWS {
		partition = aws.PartitionOf(region).Name
	}
	endpoint := endpointURL(host, secure)
	switch {
	case cfg.S3.STS.Endpoint != "":
		if endpoint, err = parseSTSEndpoint(cfg.S3.STS.Endpoint); err != nil {
			return nil, err
		}
	case ofAWS: // other stores serve STS at their S3 endpoint
		endpoint = endpointURL(aws.Host("sts", region), true)
	}
	endpoint.Path = cmp.Or(endpoint.Path, "/")
	own, err := newCredentials(cfg.S3, cfg.Timeouts)
	if err != nil {
		return nil, err
	}
	cfg.Timeouts.Total = min(cfg.Timeouts.Total, storage.IssueTime)
	s := &stsIssuer{
		endpoint: endpoint, region: region, partition: partition, ofAWS: ofAWS, cfg: cfg.S3.STS, own: own,
		client: newClient(cfg), observe: cfg.Observe,
		runner: storage.NewRunner(cfg),
	}
	s.lifetime.Store(int64(storage.UsualLifetime))
	return s, nil
}

// parseSTSEndpoint parses the URL of an STS. It accepts a path, which Dell ECS needs. Its error does not quote the
// endpoint, which may contain a password.
func parseSTSEndpoint(endpoint string) (url.URL, error) {
	if !strings.Contains(endpoint, "://") {
		endpoint = "https://" + endpoint
	}
	invalid := fmt.Errorf("%w: the STS endpoint is not of the form https://host:port or https://host:port/path", storage.ErrConfig)
	u, err := url.Parse(endpoint)
	if err != nil {
		return url.URL{}, invalid
	}
	isHTTP := u.Scheme == "http" || u.Scheme == "https"
	hasOtherParts := u.User != nil || u.RawQuery != "" || u.Fragment != ""
	if !isHTTP || u.Hostname() == "" || hasOtherParts {
		return url.URL{}, invalid
	}
	return *u, nil
}

// Lifetime implements Issuer.
func (s *stsIssuer) Lifetime() time.Duration { return time.Duration(s.lifetime.Load()) }

// Close implements Issuer.
func (s *stsIssuer) Close() error {
	s.client.CloseIdleConnections()
	return nil
}

// Issue implements Issuer.
func (s *stsIssuer) Issue(ctx context.Context, g storage.Grant) (storage.Issued, error) {
	all := slices.Concat(g.Locations, g.GetOnly)
	if i := slices.IndexFunc(all, hasWildcard); !s.ofAWS && i >= 0 {
		return storage.Issued{}, &storage.Failure{Kind: storage.ErrDenied, Cause: &storage.UnfitLocationError{
			Location: all[i], Reason: "credentials can't be limited to a location with a *, ? or ${, " +
				"which some stores take for wildcards: move the table, or let clients sign their requests (remote-signing)",
		}}
	}
	plain, err := sessionPolicy(s.partition, s.ofAWS, g, nil)
	if err != nil {
		return storage.Issued{}, err
	}
	policies, plainSince := []string{plain}, &s.plainSince.read
	if g.Write {
		plainSince = &s.plainSince.write
	}
	// The extended policy adds the actions that SeaweedFS needs. Fall back to the plain policy if the store refuses
	// those actions, or if they make the policy too long.
	if extended, err := sessionPolicy(s.partition, s.ofAWS, g, seaweedActions(g)); err == nil && !s.ofAWS {
		if policies = []string{extended, plain}; time.Since(time.Unix(plainSince.Load(), 0)) < plainFor {
			slices.Reverse(policies)
		}
	}
	var value temporaryKeys
	wait := trace.Begin(ctx, trace.ObjectStore, "issue")
	err = s.runner.Retry(ctx, func(attempt int) (err error) {
		for i, policy := range policies {
			value, err = storage.Run(ctx, s.runner, 0, func(ctx context.Context, _ *storage.Budget) (temporaryKeys, error) {
				return s.assumeRole(ctx, policy, g.Session)
			})
			switch {
			case err != nil || i == 0:
			case policy == plain:
				plainSince.Store(time.Now().Unix())
			default:
				plainSince.Store(0)
			}
			_, isTooLarge := errors.AsType[*packedPolicyError](err)
			if isTooLarge && policy == plain {
				break // The extended policy is even larger.
			}
			if !mayRefusePolicy(err, attempt) {
				break
			}
		}
		if errors.Is(err, storage.ErrExpired) {
			s.own.Expire() // The next attempt fetches new credentials.
		}
		return err
	})
	s.observe("issue", wait.End(), err)
	if tooLarge, ok := errors.AsType[*packedPolicyError](err); ok {
		err = &storage.Failure{Kind: storage.ErrDenied, Cause: storage.TooManyLocations(g, "%v", tooLarge)}
	}
	if err != nil {
		return storage.Issued{}, fmt.Errorf("no vended credentials for clients from %s: %w", s.endpoint.Host, err)
	}
	s.lifetime.Store(int64(max(time.Until(value.Expiration), time.Second)))
	issued := s3Issued(value.AccessKeyID, value.SecretAccessKey, value.SessionToken)
	issued.Expires = value.Expiration
	issued.Settings["s3.session-token-expires-at-ms"] = strconv.FormatInt(value.Expiration.UnixMilli(), 10)
	return issued, nil
}

// mayRefusePolicy reports whether err may mean that the STS has refused the session policy, so that another policy may succeed.
// Early versions of RustFS respond with InternalError to a policy that they can't parse.
func mayRefusePolicy(err error, attempt int) bool {
	if errors.Is(err, errInternal) {
		return attempt > 1
	}
	return errors.Is(err, storage.ErrDenied) && !storage.Retryable(err) && !errors.Is(err, errUnreadable)
}

// s3Issued converts S3 credentials to the settings that Iceberg clients expect.
func s3Issued(id, secret, token string) storage.Issued {
	settings := map[string]string{"s3.access-key-id": id, "s3.secret-access-key": secret}
	if token != "" {
		settings["s3.session-token"] = token
	}
	return storage.Issued{ID: id, Settings: settings}
}
