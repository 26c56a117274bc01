package transport

import (
	"time"

	"github.com/hashicorp/raft"
)

// The library refuses a candidate whose id is no voter in the receiver's own configuration, which may be old. Then a majority
// can stay without a leader. In Raft's paper only the logs decide, and the requests below are made so that they do.
// The library records votes by address, and uses the id of a request only for that refusal.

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

// RequestPreVote implements raft.WithPreVote. A pre-vote must have an id, so a refused one is repeated with those of the other voters.
func (t *Transport) RequestPreVote(id raft.ServerID, target raft.ServerAddress, args *raft.RequestPreVoteRequest, resp *raft.RequestPreVoteResponse) error {
	if t.withdrawal.abstains.Load() {
		return errWithdrawn
	}
	if t.opts.CandidateFollows() {
		// Raft takes the sender of a snapshot for its leader, but stays a candidate, and so never forgets that leader.
		// It would refuse all other candidates until the sender is back.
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

// withFreshStream repeats a request that fails at once. Followers send each other nothing, so their idle streams may lead to
// a process that has ended long ago. Each failure closes one of them, and raft would only ask again in the next election.
func withFreshStream(send func() error) error {
	began := time.Now()
	err := send()
	for retries := 0; err != nil && retries < connPool && time.Since(began) < Timeout/connPool; retries++ {
		err = send()
	}
	return err
}
