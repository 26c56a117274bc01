package cluster

// consistencies are the names of the consistencies, in the order of their values.
var consistencies = [...]string{Linearizable: "linearizable", Bounded: "bounded", Stale: "stale"}

// String returns the name that settings and requests use.
func (c Consistency) String() string { return consistencies[min(c, Stale)] }

// ParseConsistency returns the consistency of a name.
func ParseConsistency(name string) (c Consistency, ok bool) {
	for i, known := range consistencies {
		if name == known {
			return Consistency(i), true
		}
	}
	return Linearizable, false
}
