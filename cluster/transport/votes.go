package transport

import (
	"time"

	"github.com/hashicorp/raft"
)

// The raft library refuses to vote for a candidate that is not a voter in the receiver's configuration. The receiver's
// configuration may be outdated, so even a quorum can fail to elect a leader. In the Raft paper, a vote depends only on the logs.
// The requests below restore that behavior by omitting or replacing the candidate's id. This is safe because the library records
// votes by address, and uses the id only to check the configuration.

// RequestVote implements raft.Transport.
func (t *Transport) RequestVote(id raft.ServerID, target raft.ServerAddress, args *raft.RequestVoteRequest, resp *raft.RequestVoteResponse) error {
	if t.withdrawal.abstains.Load() {
		return errWithdrawn
	}
	request := *args
	if !args.LeadershipTransfer { // a transfer has no pre-vote, which keeps removed nodes from deposing a leader
		request.ID = nil
	}
	return withFreshStream(func() error { return t.NetworkTransport.RequestVote(id, withID(id, target), &request, resp) })
}

// RequestPreVote implements raft.WithPreVote. Unlike a vote request, a pre-vote request can't omit the candidate's id. So if the
// peer refuses, RequestPreVote repeats the request under the ids of the other voters, until the peer accepts one.
func (t *Transport) RequestPreVote(id raft.ServerID, target raft.ServerAddress, args *raft.RequestPreVoteRequest, resp *raft.RequestPreVoteResponse) error {
	if t.withdrawal.abstains.Load() {
		return errWithdrawn
	}
	if t.opts.CandidateFollows() {
		// When a candidate receives a snapshot, raft records the sender as the leader, but the node stays a candidate. In that state, raft never
		// forgets the leader. So without this call, the node would refuse to vote for other candidates until the sender is back.
		t.ForgetLeader(args.Term - 1)
	}
	request := *args
	send := func() error { return t.NetworkTransport.RequestPreVote(id, withID(id, target), &request, resp) }
	err := withFreshStream(send)
	for _, other := range t.opts.Servers() {
		if err == nil && !resp.Granted && other.Suffrage == raft.Voter && string(other.ID) != string(args.ID) {
			request.ID = []byte(other.ID)
			err = send()
		}
	}
	return err
}

// withFreshStream retries a request that fails immediately. Followers normally send each other nothing, so a pooled stream between
// them may lead to a process that exited long ago. Each failed attempt closes one such stream. Without the retry, raft would not
// ask again until the next election.
func withFreshStream(send func() error) error {
	began := time.Now()
	err := send()
	for retries := 0; err != nil && retries < connPool && time.Since(began) < Timeout/connPool; retries++ {
		err = send()
	}
	return err
}
