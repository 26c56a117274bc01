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

// stsIssuer gets temporary credentials from a Security Token Service. They have a part of the permissions of a role,
// or of the node itself in stores without roles.
type stsIssuer struct {
	endpoint url.URL
	region   string
	// partition is the part of AWS that resource names start with.
	partition string
	ofAWS     bool
	cfg       storage.STSConfig
	own       *credentials.Credentials
	client    *http.Client
	runner    *storage.Runner
	observe   func(string, time.Duration, error)
	lifetime  atomic.Int64 // of the last credentials
}

func newSTSIssuer(cfg storage.Config) (*stsIssuer, error) {
	host, secure, err := parseEndpoint(cfg.S3.Endpoint)
	if err != nil {
		return nil, err
	}
	region := cmp.Or(s3Region(cfg.S3, host), fallbackRegion)
	partition := "aws" // other stores have names like those of AWS
	_, ofAWS := awsEndpoint(host)
	if ofAWS {
		partition = aws.PartitionOf(region).Name
	}
	switch {
	case cfg.S3.STS.Endpoint != "":
		if host, secure, err = parseEndpoint(cfg.S3.STS.Endpoint); err != nil {
			return nil, fmt.Errorf("STS: %w", err)
		}
	case ofAWS: // other stores have their service at the endpoint for objects
		host, secure = aws.Host("sts", region), true
	}
	own, err := newCredentials(cfg.S3, cfg.Timeouts)
	if err != nil {
		return nil, err
	}
	cfg.Timeouts.Total = min(cfg.Timeouts.Total, storage.IssueTime)
	s := &stsIssuer{
		endpoint: endpointURL(host, secure), region: region, partition: partition, ofAWS: ofAWS, cfg: cfg.S3.STS, own: own,
		client: newClient(cfg), observe: cfg.Observe,
		runner: storage.NewRunner(cfg),
	}
	s.lifetime.Store(int64(storage.UsualLifetime))
	return s, nil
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
	if i := slices.IndexFunc(g.Locations, hasWildcard); !s.ofAWS && i >= 0 {
		return storage.Issued{}, &storage.Failure{Kind: storage.ErrDenied, Cause: &storage.UnfitLocationError{Location: g.Locations[i], Reason: "credentials can't be limited to a location with a *, ? or ${, " +
			"which some stores take for wildcards: move the table, or let clients sign their requests (remote-signing)"}}
	}
	policy, err := sessionPolicy(s.partition, s.ofAWS, g, nil)
	if err != nil {
		return storage.Issued{}, err
	}
	policies := []string{policy}
	if !s.ofAWS {
		// The plain policy remains for stores that refuse these actions, and if they make the policy too long.
		if extended, err := sessionPolicy(s.partition, s.ofAWS, g, seaweedActions(g)); err == nil {
			policies = []string{extended, policy}
		}
	}
	var value credentials.Value
	wait := trace.Begin(ctx, trace.ObjectStore, "issue")
	err = s.runner.Retry(ctx, func(int) (err error) {
		for _, policy := range policies {
			value, err = storage.Run(ctx, s.runner, 0, func(ctx context.Context, _ *storage.Budget) (credentials.Value, error) {
				return s.assumeRole(ctx, policy, g.Session)
			})
			if !errors.Is(err, storage.ErrDenied) || storage.Retryable(err) {
				break
			}
		}
		if errors.Is(err, storage.ErrExpired) {
			s.own.Expire() // The next attempt fetches new ones.
		}
		return err
	})
	s.observe("issue", wait.End(), err)
	if err != nil {
		return storage.Issued{}, fmt.Errorf("no vended credentials for clients from %s: %w", s.endpoint.Host, err)
	}
	s.lifetime.Store(int64(max(time.Until(value.Expiration), time.Second)))
	issued := s3Issued(value.AccessKeyID, value.SecretAccessKey, value.SessionToken)
	issued.Expires = value.Expiration
	issued.Settings["s3.session-token-expires-at-ms"] = strconv.FormatInt(value.Expiration.UnixMilli(), 10)
	return issued, nil
}

func (s *stsIssuer) assumeRole(ctx context.Context, policy, session string) (credentials.Value, error) {
	own, err := s.own.GetWithContext(&credentials.CredContext{Client: s.client, Context: ctx})
	if err != nil {
		return credentials.Value{}, storage.ClassifyTransport(err)
	}
	role := credentials.STSAssumeRole{Client: s.client, STSEndpoint: s.endpoint.String(), Options: credentials.STSAssumeRoleOptions{
		AccessKey: own.AccessKeyID, SecretKey: own.SecretAccessKey, SessionToken: own.SessionToken,
		Location: s.region, Policy: policy,
		RoleARN: s.cfg.Role, ExternalID: s.cfg.ExternalID, RoleSessionName: sessionName(session),
	}}
	value, err := role.RetrieveWithCredContext(&credentials.CredContext{Context: ctx})
	switch {
	case err != nil:
		return value, classifySTS(err)
	case value.AccessKeyID == "" || value.SessionToken == "" || value.Expiration.IsZero():
		return value, &storage.Failure{Kind: storage.ErrDenied, Cause: fmt.Errorf("%w; its response has no credentials: check the STS endpoint", storage.ErrNoSTS)}
	}
	return value, nil
}

// sessionName returns a name that AWS accepts for a session.
func sessionName(session string) string {
	name := strings.Map(func(r rune) rune {
		if 'a' <= r|0x20 && r|0x20 <= 'z' || '0' <= r && r <= '9' || strings.ContainsRune("_=,.@-", r) {
			return r
		}
		return '-'
	}, "floeberg-"+session)
	return name[:min(len(name), 64)]
}

// s3Issued returns credentials with the names that Iceberg clients have for them.
func s3Issued(id, secret, token string) storage.Issued {
	settings := map[string]string{"s3.access-key-id": id, "s3.secret-access-key": secret}
	if token != "" {
		settings["s3.session-token"] = token
	}
	return storage.Issued{ID: id, Settings: settings}
}

// classifySTS gives an error of the Security Token Service its class, and says what to do about it.
func classifySTS(err error) error {
	var answer credentials.ErrorResponse
	var unanswered *url.Error
	switch {
	case errors.As(err, &unanswered):
		return storage.ClassifyTransport(cmp.Or(explainTLS(err), fmt.Errorf("%w; check the STS endpoint and the way to it", err)))
	case !errors.As(err, &answer):
		return &storage.Failure{Kind: storage.ErrUnavailable, Cause: fmt.Errorf("%w: check the STS endpoint", storage.ErrNoSTS), Retry: true}
	}
	code, message := answer.STSError.Code, answer.STSError.Message
	said := strings.TrimSuffix(storage.DescribeResponse(0, code, message), ".")
	refused := func(remedy string) error {
		return &storage.Failure{Kind: storage.ErrDenied, Cause: fmt.Errorf("it responded with %s; %s", said, remedy)}
	}
	switch code {
	case "AccessDenied", "AccessDeniedException":
		return refused("the role's trust policy, and the permissions of the catalog's credentials, must allow sts:AssumeRole (--s3-sts-role), " +
			"and with EKS Pod Identity also sts:TagSession")
	case "RequestTimeTooSkewed", "RequestExpired":
		return refused("synchronize the clock of this node")
	case "SignatureDoesNotMatch", "InvalidClientTokenId", "InvalidAccessKeyId":
		if strings.Contains(message, "xpired") || strings.Contains(message, "not yet current") {
			return refused("synchronize the clock of this node")
		}
		return refused("correct the catalog's access key id and secret access key")
	case "PackedPolicyTooLarge", "PackedPolicyTooLargeException":
		return refused("shorten the location of the table, or let clients sign their requests (remote-signing)")
	case "MethodNotAllowed", "NotImplemented", "InvalidAction", "InvalidRequest", "AuthorizationHeaderMalformed", "InvalidBucketName", "NoSuchBucket":
		return &storage.Failure{Kind: storage.ErrDenied, Cause: fmt.Errorf("it responded with %s; %w: correct the STS endpoint, or let clients sign their requests (remote-signing)", said, storage.ErrNoSTS)}
	case "ExpiredToken", "ExpiredTokenException":
		return &storage.Failure{Kind: storage.ErrDenied, Cause: fmt.Errorf("%w: %s", storage.ErrExpired, storage.DescribeResponse(0, code, message)), Retry: true}
	case "Throttling", "ThrottlingException", "RequestThrottled", "RequestLimitExceeded", "SlowDown",
		"InternalFailure", "InternalError", "ServiceUnavailable", "STSNotInitialized", "XMinioServerNotInitialized":
		return &storage.Failure{Kind: storage.ErrUnavailable, Cause: fmt.Errorf("it responded with %s", storage.DescribeResponse(0, code, message)), Retry: true}
	}
	return refused("check the STS settings")
}
