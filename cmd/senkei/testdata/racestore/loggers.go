package main

import (
	"log"
	"log/slog"
	"os"

	"github.com/hashicorp/go-hclog"
	"github.com/rs/zerolog"
	"github.com/sirupsen/logrus"
	"go.uber.org/zap"
)

// newLogger returns a function that logs at the level debug.
func newLogger(library, level string) func(message, key string) {
	switch library {
	case "log":
		return func(message, key string) { log.Printf("%s %s", message, key) }
	case "slog":
		var least slog.Level
		_ = least.UnmarshalText([]byte(level))
		l := slog.New(slog.NewJSONHandler(os.Stdout, &slog.HandlerOptions{Level: least, AddSource: true}))
		return func(message, key string) { l.Debug(message, "fields", map[string]string{"key": key}) }
	case "zap":
		config := zap.NewProductionConfig()
		config.Level, _ = zap.ParseAtomicLevel(level)
		l := zap.Must(config.Build())
		return func(message, key string) {
			l.Sugar().Debugw(message, "key", key)
			_ = l.Sync()
		}
	case "zerolog":
		least, _ := zerolog.ParseLevel(level)
		l := zerolog.New(zerolog.NewConsoleWriter()).Level(least).With().Timestamp().Caller().Logger()
		return func(message, key string) { l.Debug().Str("key", key).Msg(message) }
	case "logrus":
		least, _ := logrus.ParseLevel(level)
		logrus.SetLevel(least)
		return func(message, key string) { logrus.WithFields(logrus.Fields{"key": key}).Debug(message) }
	case "hclog":
		l := hclog.New(&hclog.LoggerOptions{Level: hclog.LevelFromString(level)})
		return func(message, key string) { l.Named("store").With("key", key).Debug(message) }
	}
	return func(string, string) {}
}
