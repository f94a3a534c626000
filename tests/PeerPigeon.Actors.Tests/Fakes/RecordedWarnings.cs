using Akka.Event;
using PeerPigeon.Actors.Common;
using PeerPigeon.TestKit;

namespace PeerPigeon.Actors.Tests;

/// <summary>The warnings that a world logs from now on.</summary>
internal sealed class RecordedWarnings
{
    private readonly Listener _log = new();

    public RecordedWarnings(TestWorld world) => world.System.EventStream.Subscribe(_log, typeof(Warning));

    public string[] Of(LogLine line) =>
        [.. _log.Messages.Cast<Warning>().Where(warning => ActorLogRecord.IdOf(warning) == line.Id).Select(warning => $"{warning.Message}")];
}
