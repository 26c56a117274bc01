//go:build floeberg_ahead

package command

// versionsAhead makes this build support a future command version, which no released binary supports. Tests of rolling
// upgrades use such a build.
const versionsAhead = 1
