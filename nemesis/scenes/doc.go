// Package scenes plans scenes, and holds the named mixes of faults that the flag --profile selects.
//
// A scene is a short sequence of faults that protocol events trigger, such as killing a leader when it has uncommitted
// entries. [List] and [Find] look scenes up, and [Script] plays chosen ones in order. A [Mix] fills a whole run, either
// with scenes or with the single faults of [nemesis.Plan].
//
// A plan depends only on its seed and its [nemesis.Profile]. Any change to the number or the order of the random draws
// changes the plan of every seed.
//
// To add a scene, see registry.go. The scenes of the default mix are listed in default_mix.go.
package scenes
