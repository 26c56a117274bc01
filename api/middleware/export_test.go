package middleware

// Remembered returns the number of addresses for which r tracks failed authentications.
func Remembered(r *Rates) int {
	r.failures.kept.CleanUp()
	return r.failures.kept.EstimatedSize()
}
