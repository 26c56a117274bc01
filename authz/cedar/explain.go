package cedar

import (
	"slices"

	"github.com/floeberg/floeberg/authz"
)

// Outcome is the result of a single policy in a decision.
type Outcome string

// The outcomes.
const (
	// OutcomeApplies means that the policy permits or forbids the request.
	OutcomeApplies Outcome = "applies"
	// OutcomeConditions means that the policy's head, the (principal, action, resource) clause, matches, but its conditions do not hold.
	OutcomeConditions Outcome = "conditions do not hold"
	// OutcomeHead means that the policy's head does not match, because it names a different type or resource.
	OutcomeHead Outcome = "head does not match"
	// OutcomeFailed means that the policy could not be evaluated.
	OutcomeFailed Outcome = "failed"
)

// Considered is a policy that was evaluated for a decision.
type Considered struct {
	Ref
	Outcome Outcome
	// Message is the reason of a failure.
	Message string
}

// Explanation is a decision with the result of each policy.
type Explanation struct {
	Result
	// Considered lists the policies that the index found for the request, in the order in which they are written. No other policy can match.
	Considered []Considered
	// Total is the number of policies in all sets.
	Total int
}

// Explain decides about a request and returns the result of each policy.
func (s Sets) Explain(r authz.Request) Explanation {
	var out Explanation
	q, err := s.prepareRequest(&r, r.Resource)
	if err != nil {
		return out
	}
	for _, set := range q.sets {
		if set != nil {
			out.Total += set.Len()
		}
	}
	all := slices.AppendSeq(q.candidates(q.request.Resource), s.granted(q, r.Resource))
	out.Result = s.forbidLikeModel(q.decide(all), &r)
	for _, p := range all {
		one := Considered{Ref: p.Ref, Outcome: OutcomeConditions}
		d := q.decide(policyList{p})
		switch {
		case len(d.Failures) > 0:
			one.Outcome, one.Message = OutcomeFailed, d.Failures[0].Message
		case len(d.Policies) > 0:
			one.Outcome = OutcomeApplies
		case !q.headMatches(p):
			one.Outcome = OutcomeHead
		}
		out.Considered = append(out.Considered, one)
	}
	slices.SortFunc(out.Considered, func(a, b Considered) int { return a.compare(b.Ref) })
	return out
}

// headMatches reports whether a policy's head matches the request.
func (q *preparedRequest) headMatches(p *policy) bool {
	d := q.decide(policyList{p.withoutConditions()})
	return len(d.Policies) > 0
}
