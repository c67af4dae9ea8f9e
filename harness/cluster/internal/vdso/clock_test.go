package vdso

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"
)

func TestSpeedChangeIsContinuous(t *testing.T) {
	now := Now{Wall: 50 * 365 * 24 * time.Hour, Steady: time.Hour}
	c := Clock{}.Speed(now, 200)
	now.Wall, now.Steady = now.Wall+time.Second, now.Steady+time.Second
	require.Equal(t, Reading{Ahead: time.Second, Percent: 200}, c.Read(now))
	c = c.Speed(now, 100).Jump(-time.Minute)
	now.Wall += time.Hour
	require.InDelta(t, time.Second-time.Minute, c.Read(now).Ahead, float64(installDelay))
	require.Equal(t, 100, c.Read(now).Percent)
}

func TestAClockThatStrobesIsAheadInEveryOtherPeriod(t *testing.T) {
	c := Clock{}.Strobe(time.Second, 100*time.Millisecond)
	for i := range int64(10) {
		at := int64(time.Hour) + i*int64(100*time.Millisecond)
		require.Equal(t, at+i%2*int64(time.Second), c.wall.at(at))
	}
	require.Equal(t, Reading{Percent: 100, Strobe: time.Second}, c.Read(Now{Wall: time.Hour + 100*time.Millisecond}))
	require.Equal(t, Clock{}, c.Strobe(0, 0))
}

func TestNoSpeedTurnsTheSteadyClockBack(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		c, now, shown := Clock{}, Now{Wall: 1 << 60, Steady: time.Hour}, int64(0)
		for range 20 {
			next := c.Speed(now, rapid.IntRange(1, 1000).Draw(t, "percent"))
			// The new clock is installed a little later.
			now.Steady += time.Duration(rapid.Int64Range(0, int64(installDelay)).Draw(t, "late"))
			require.GreaterOrEqual(t, c.steady.at(int64(now.Steady)), shown-1, "but for what is rounded")
			shown, c = c.steady.at(int64(now.Steady)), next
			require.GreaterOrEqual(t, c.steady.at(int64(now.Steady)), shown-1, "but for what is rounded")
			now.Steady += time.Duration(rapid.Int64Range(0, int64(time.Hour)).Draw(t, "passes"))
			now.Wall += time.Hour
		}
	})
}
