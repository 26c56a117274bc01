package app

// isDrill reports whether the cluster is a restore drill. It reads the state, so it is true as soon as anybody can see the
// restored tables. A drill never ends, so a.drill keeps the result for callers that must not wait for the disk.
func (a *App) isDrill() bool {
	if v, err := a.machine.View(); err == nil {
		defer v.Close()
		if drill, _ := v.IsDrill(); drill {
			a.drill.Store(true)
		}
	}
	return a.drill.Load()
}
