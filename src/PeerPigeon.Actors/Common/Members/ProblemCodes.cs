using PeerPigeon.Protocol;
using static PeerPigeon.Actors.MeshStatus;

namespace PeerPigeon.Actors.Common;

/// <summary>The general wording of each kind of <see cref="Problem"/>. Members report only the codes to their servers.</summary>
internal static class ProblemCodes
{
    public static IReadOnlyList<string> All { get; } =
    [
        Problem.NoHub, Problem.NoServer, Problem.Disk, Problem.DamagedState, Problem.Messages, Problem.WrongClock, Problem.Cloned, Problem.Roster,
        Problem.Memory, Problem.OutdatedKey, Problem.OutdatedVersion,
    ];

    public static Problem Describe(string code) => code switch
    {
        Problem.NoHub => new(code, "no hub can be reached", "check the hubs (`pigeon hubs`), and run `pigeon doctor` for each"),
        Problem.NoServer => new(code, "no server can be reached", "start a server, or see where `pigeon ping SERVER` fails"),
        Problem.Disk => new(code, "the disk or the store is full, or fails", "check the disk and its free space, or see `pigeon store usage`"),
        Problem.Memory => new(code, "memory is short, so new data may be refused", MemoryBudget.Remedy),
        Problem.DamagedState => new(
            code, "a damaged file has lost data", "restore what is missing from a backup, and run `pigeon store clear-losses`"),
        Problem.Messages => new(
            code, "durable messages have failed, are blocked or fill their quota", "see `pigeon queue`, and retry or cancel them"),
        Problem.WrongClock => new(code, "the clock is wrong", "set the clock, and turn on its synchronization"),
        Problem.Cloned => new(
            code, "two machines run with copies of one state directory", "give one of them an empty directory and an invitation of its own"),
        Problem.Roster => new(code, "the roster needs attention", "see `pigeon members` and `pigeon repair` at an admin"),
        Problem.OutdatedKey => new(
            code, "members use a network key that this peer does not have, so it cannot address them or read their data",
            "give every member the current key file (--network-key-file, NetworkKey)"),
        Problem.OutdatedVersion => new(code, "a peer or hub runs an earlier version, and is refused", OutdatedPeers.Remedy),
        _ => new(code, "a problem that this version does not know", "see `pigeon status --member NAME`"),
    };

    /// <summary>A diagnosis without a remedy gets the general one of its code.</summary>
    public static Problem From(string code, Diagnosis diagnosis) => new(code, diagnosis.Detail, diagnosis.Remedy ?? Describe(code).Remedy);
}
