using System.Collections.Immutable;
using System.Diagnostics;
using System.Globalization;
using PeerPigeon.Cli.Output;
using PeerPigeon.Lab.Machines;
using PeerPigeon.Lab.Programs;

namespace PeerPigeon.Lab.Report;

/// <summary>Describes steps as English sentences for the HTML report.</summary>
internal static class StepDescriptions
{
    // Shorter runs of names are listed one by one.
    private const int MinRangeLength = 3;

    public static string Of(LabStep step) => Sentence(step) + (step.Room is null ? "" : $" (room “{step.Room}”)");

    /// <summary>Lists names, as in <c>hub, gamer-1 and gamer-2</c>. Consecutive members of a group become a range.</summary>
    public static string Names(ImmutableArray<string> names, string before = "and")
    {
        List<string> parts = [];
        for (var index = 0; index < names.Length;)
        {
            int length = Range(names, index);
            if (length >= MinRangeLength)
                parts.Add($"{names[index]} to {names[index + length - 1]}");
            else
                parts.AddRange(names.AsSpan(index, length));
            index += length;
        }

        return parts.Count == 1 ? parts[0] : $"{string.Join(", ", parts.SkipLast(1))} {before} {parts[^1]}";
    }

    public static string Time(TimeSpan time) => time < TimeSpan.FromSeconds(1)
        ? string.Create(CultureInfo.InvariantCulture, $"{time.TotalMilliseconds:0.#} ms")
        : string.Create(CultureInfo.InvariantCulture, $"{time.TotalSeconds:0.##} s");

    private static string Sentence(LabStep step) => step switch
    {
        LabStep.Start start => $"Start {Names(start.Names)}{With(start.Build, start.Change)}",
        LabStep.Restart restart =>
            $"Restart {Names(restart.Names)}{With(restart.Build, restart.Change)}{(restart.Names is [not LabPlan.AllPeers] ? "" : ", one at a time")}"
            + (restart.Ready is null ? "" : $"; expect “{restart.Ready}” to succeed"),
        LabStep.Run run =>
            $"Expect “{run.Command}” to succeed{(run.On.IsEmpty ? "" : $" on {Names(run.On)}")}{(run.Repeats ? $" within {Time(run.Within)}" : "")}",
        LabStep.Stop stop => $"Stop {Names(stop.Names)} gracefully",
        LabStep.Kill kill => $"Kill {Names(kill.Names)}{(kill.Names is [not LabPlan.AllPeers] ? "" : " simultaneously")}",
        LabStep.Ends ends => $"Expect {Names(ends.Names)} to exit",
        LabStep.Freeze freeze => $"Suspend {Names(freeze.Names)}",
        LabStep.Thaw thaw => $"Resume {Names(thaw.Names)}",
        LabStep.Cut cut => $"Cut {Names(cut.Machines)} off from {Names(cut.From)}{Only(cut.Directions)}",
        LabStep.Heal heal => $"Connect {Names(heal.Machines)} with {Names(heal.From)} again{Only(heal.Directions)}",
        LabStep.ChangeLine change => $"Change the line of {string.Join("; of ", change.Lines.Select(one => Change(one.Machine, one.Line)))}",
        LabStep.InjectFaults faults => $"Inject {Counted.Of(faults.Faults.Length, "fault")} in {Time(faults.Duration)}, with seed {faults.Seed}",
        LabStep.Move move => $"Move {move.Machine.Name} behind router {move.To.Name}",
        LabStep.Renumber renumber => $"Give router {renumber.Router.Name} another address",
        LabStep.Wait wait => $"Wait {Time(wait.Time)}",
        LabStep.Clustered clustered => $"Expect {Names(clustered.Hubs)} to form one cluster",
        LabStep.Linked linked => $"Expect {Names(linked.Peers)} to form one connected mesh",
        LabStep.Unbroken unbroken => $"Expect {Names(unbroken.Peers)} to have kept all their links",
        LabStep.Path path =>
            $"Expect the links between {Names(path.Between)}{(path.And.IsEmpty ? "" : $" and {Names(path.And)}")} to be on path “{path.Name}”"
            + (path.Lasts > TimeSpan.Zero ? $" for {Time(path.Lasts)}" : ""),
        LabStep.Connected connected => $"Expect the clients of {Names(connected.Names)} to be connected to a hub",
        LabStep.Served served => $"Expect the clients of {Names(served.Names)} to exchange signals through a hub",
        LabStep.Counted counted => $"Expect the clients of {Names(counted.Names)} to receive correct member counts",
        LabStep.Network network =>
            $"Expect {Names(network.Of)} to be in network “{network.Name}”{(network.Lasts > TimeSpan.Zero ? $", and to stay there for {Time(network.Lasts)}" : "")}",
        LabStep.Say say => $"Broadcast “{say.Line}” from {Names(say.From)}; expect {Names(say.Receivers)} to receive it",
        LabStep.Talk talk => $"Broadcast from {Names(talk.Peers)} every {Time(talk.Every)}",
        LabStep.Hush { IsByAny: true } hush => $"Stop broadcasting from {Names(hush.Peers)}; expect each message to have reached {Names(hush.Receivers, "or")}",
        LabStep.Hush hush => $"Stop broadcasting from {Names(hush.Peers)}; expect {Names(hush.Receivers)} to have received every message",
        LabStep.Direct direct =>
            $"Send {(direct.Count is { } count ? $"{count} direct messages" : "direct messages")} from {Names(direct.From)} to {Names(direct.To)}; expect each to be acknowledged, and to arrive",
        LabStep.Ask ask =>
            $"Ask {Names(ask.To)} from {Names(ask.From)}{(ask.Count > 1 ? $" {ask.Count} times" : "")}; expect every reply"
            + (ask.By.IsEmpty ? "" : $", and {Names(ask.By)} to forward at most {ask.Forwarded} bytes"),
        LabStep.Put { Records: [var (key, value)] } put => $"Write “{value}” under “{key}” from {Names(put.By)}",
        LabStep.Put put => $"Write {put.Records.Length} records from {Names(put.By)}",
        LabStep.Get { Records: [var (key, value)] } get =>
            $"Expect {Names(get.By)} to find {(value is null ? "nothing" : $"“{value}”")} under “{key}”",
        LabStep.Get get => $"Expect {Names(get.By)} to find {(get.Records[0].Value is null ? "none of " : "")}{get.Records.Length} records",
        _ => throw new UnreachableException(step.GetType().Name),
    };

    private static string Only(CutDirections directions) => directions switch
    {
        CutDirections.Outgoing => ", only for outgoing packets",
        CutDirections.Incoming => ", only for incoming packets",
        _ => "",
    };

    private static string Change(string machine, NetworkImpairment line) => $"{machine} to {(line.IsNone ? "no limits" : line)}";

    private static string With(PigeonBuild? build, LabProgram change) =>
        (build is not null ? $" with version {build.Version}" : change.Command is { } command ? $" as “{command}”" : "")
        + (change.Environment.IsEmpty ? "" : $", setting {string.Join(", ", change.Environment.Keys.Order(StringComparer.Ordinal))}");

    // The length of the run of consecutively numbered names that starts at this index.
    private static int Range(ImmutableArray<string> names, int from)
    {
        int dash = names[from].LastIndexOf('-'), length = 1;
        if (dash < 0 || !int.TryParse(names[from].AsSpan(dash + 1), NumberStyles.None, CultureInfo.InvariantCulture, out int first))
            return 1;
        while (from + length < names.Length && names[from + length] == $"{names[from][..dash]}-{first + length}")
            length++;
        return length;
    }
}
