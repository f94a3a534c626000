using System.Collections.Immutable;
using Newtonsoft.Json.Linq;
using PeerPigeon.Actors;
using PeerPigeon.Transport;

namespace PeerPigeon.Simulation;

/// <summary>
/// A model-based test: four members of a private network perform random operations, and are compared with <see cref="DocumentModel"/> after every
/// step. They work offline and in changing groups, with clocks that are off by hours; they restart, lose their disks, are restored from backups, and
/// rotate their key.
/// </summary>
internal sealed class DocumentHistory
{
    /// <summary>The checker that reports a difference.</summary>
    public const string Checker = "MatchesModel";

    private const string MapName = "map", SetName = "set", CounterName = "counter";
    private const int Steps = 60;

    private static readonly string[] Documents = ["config", "notes"], Fields = ["x", "y"];
    private static readonly TimeSpan Second = TimeSpan.FromSeconds(1), CallTimeout = TimeSpan.FromMinutes(2), ConnectTime = TimeSpan.FromSeconds(20);

    // The cases of Act that a history uses: all, or those of one type, so that its calls collide often.
    private static readonly (int From, int To)[] CallRanges = [(0, 16), (0, 16), (0, 6), (9, 12), (12, 15)];

    private readonly ScenarioContext _scenario;
    private readonly (int From, int To) _calls;
    private readonly Member[] _members;
    private readonly List<string> _log = [];
    private readonly SortedDictionary<string, int> _totals = new(StringComparer.Ordinal);
    private NetworkKey _key;
    private int _operations;

    private DocumentHistory(ScenarioContext scenario)
    {
        (_scenario, _key, _calls) = (scenario, NetworkKey.Create(scenario.Random), scenario.Pick(CallRanges));
        _members = [.. Enumerable.Range(0, 4).Select(_ => new Member(scenario.World.Add(
            new() { NetworkName = ScenarioContext.Name("vault"), AllowGlobalFallback = false, NetworkKey = _key.ToText() }, TimeSpan.Zero)))];
    }

    private Random Random => _scenario.Random;

    private IEnumerable<Member> Online => _members.Where(member => member.Peer.IsUp);

    public static ScenarioResult Run(ScenarioArguments arguments, SimulationTrace trace)
    {
        using var scenario = new ScenarioContext(arguments, trace) { BroadcastProbability = 0 };
        DocumentHistory history = new(scenario);
        scenario.Advance(Second);
        history.ConnectOnly(history._members);
        for (var i = 0; i < Steps && history.Check(); i++)
            history.Step();
        history.ConnectOnly(history._members);
        if (history.Check())
            history.CheckLateDefault();
        return scenario.Result([.. history._totals.Select(total => (total.Key, (double)total.Value))]);
    }

    private void Step()
    {
        Member member = _scenario.Pick(_members);
        (string name, Action fault) = Random.Next(40) switch
        {
            < 5 => ("meetings", () => ConnectOnly([.. _members.Where(_ => Random.Next(2) == 0)])),
            < 7 => ("offline", () => ConnectOnly([])),
            < 9 => ("clocksOff", () => SetClock(member)),
            9 => ("restarts", () => Restart(member)),
            10 or 11 => ("backups", () => member.Backup = (member.Peer.Disk.BackUp(), member.Known)),
            12 or 13 => ("restores", () => Restart(member, member.Backup)),
            14 => ("newcomers", () => Restart(member, (member.Peer.Disk.Clear, []))),
            15 when member.Peer.IsUp && Online.Count() > 1 => ("leftAtOnce", () => WriteAndLeave(member)),
            16 when Random.Next(2) == 0 => ("rotations", Rotate),
            >= 37 => ("races", () => Race(member, _scenario.Pick([.. _members.Where(other => other != member)]))),
            _ => ("operations", (Action)(() => Act(member))),
        };
        _totals[name] = _totals.GetValueOrDefault(name) + 1;
        _log.Add($"{name} {member.Peer.Index}");
        fault();
        Synchronize();
    }

    private void Act(Member member)
    {
        IMeshStorage storage = member.Peer.Mesh.Storage;
        (string document, string field, int element, int value) =
            (_scenario.Pick(Documents), _scenario.Pick(Fields), Random.Next(3), _operations + 1);
        StoreOptions shared = new() { Space = DocumentSpace.Shared };
        switch (Random.Next(_calls.From, _calls.To))
        {
            case < 2 when DocumentModel.Values(member.Known, document).IsEmpty:
                Write(member, document, isConditional: true, () => storage.StoreAsync(document, value, shared with { IfVersion = "" }));
                break;
            case < 5: Write(member, document, isConditional: false, () => storage.StoreAsync(document, value, shared)); break;
            case 5: Do(member, () => storage.DeleteAsync(document), (OperationKind.Delete, document, null)); break;
            case 6 or 7: Write(member, field, isConditional: false, () => storage.Map(MapName).SetAsync(field, value)); break;
            case 8: Do(member, () => storage.Map(MapName).RemoveAsync(field), (OperationKind.Delete, field, null)); break;
            case 9 or 10: Do(member, () => storage.Set(SetName).AddAsync(element), (OperationKind.Add, SetName, element)); break;
            case 11: Do(member, () => storage.Set(SetName).RemoveAsync(element), (OperationKind.Remove, SetName, element)); break;
            case 12 or 13: Do(member, () => storage.Counter(CounterName).AddAsync(value), (OperationKind.Add, CounterName, value)); break;
            case 14: Do(member, () => storage.Counter(CounterName).ClearAsync(), (OperationKind.Remove, CounterName, null)); break;
            case 15 when element == 0: Do(member, () => storage.Set(SetName).ClearAsync(), (OperationKind.Remove, SetName, null)); break;
            default: Do(member, () => storage.Map(MapName).ClearAsync(), [.. Fields.Select(one => (OperationKind.Delete, one, (int?)null))]); break;
        }
    }

    // Two members act apart on what one of them has just written. Independent steps rarely line up that way.
    private void Race(Member writer, Member other)
    {
        ConnectOnly([writer, other]);
        Act(writer);
        Synchronize();
        ConnectOnly([]);
        Act(writer);
        _scenario.Advance(Second);      // the model expects the later of two concurrent writes to win, so their times must differ
        Act(other);
        ConnectOnly([writer, other]);
    }

    // A newcomer's default must lose to an earlier write that it has not seen. Random steps rarely produce that order.
    private void CheckLateDefault()
    {
        (Member writer, Member newcomer, string name) = (_members[0], _members[1], Documents[0]);
        StoreOptions shared = new() { Space = DocumentSpace.Shared };
        Restart(newcomer, (newcomer.Peer.Disk.Clear, []));
        Write(writer, name, isConditional: false, () => writer.Peer.Mesh.Storage.StoreAsync(name, _operations, shared));
        Synchronize();
        Write(newcomer, name, isConditional: true, () => newcomer.Peer.Mesh.Storage.StoreAsync(name, _operations, shared with { IfVersion = "" }));
        ConnectOnly(_members);
        Check();
    }

    private void Write(Member member, string name, bool isConditional, Func<Task> call)
    {
        ImmutableArray<Operation> replaced = DocumentModel.Values(member.Known, name);
        // Who wrote the value that is read depends on clocks and re-encryptions, which the model does not know.
        bool isOwnDefault = _scenario.World.Runtime.Run(() => member.Peer.Mesh.Storage.GetAsync(name), CallTimeout) is { IsProvisional: true } held
            && held.Writer == member.Peer.Id;
        Operation write = new(++_operations, OperationKind.Write, name, _operations, member.Known)
        {
            IsProvisional = !member.HasSynchronized && (isConditional || isOwnDefault),
            IsTimely = member.IsTimely && replaced.All(value => value.IsTimely),
        };
        Call(call);
        member.Known = member.Known.Add(write);
        _log[^1] += $" Write {name} {write.Value}{(write.IsProvisional ? " provisional" : "")}";
    }

    private void Do(Member member, Func<Task> call, params (OperationKind Kind, string Name, int? Value)[] operations)
    {
        Call(call);
        member.Known = member.Known.Union([.. operations.Select(one => new Operation(++_operations, one.Kind, one.Name, one.Value, member.Known))]);
        _log[^1] += $" {string.Join(' ', operations)}";
    }

    // Connects the given members and disconnects all others.
    private void ConnectOnly(Member[] group)
    {
        foreach (Member member in _members.Except(group))
            member.Peer.Leave();
        _scenario.Advance(Second);
        foreach (Member member in group)
            member.Peer.Join();
        _log.Add($"together [{string.Join(' ', group.Select(member => member.Peer.Index))}]");
        _scenario.Advance(group.Length > 1 ? ConnectTime : Second);
        Synchronize();
    }

    // Waits until the connected members have synchronized.
    private void Synchronize()
    {
        _scenario.Advance(Second);
        if (Online.Count() < 2)
            return;
        _scenario.AdvanceUntil(IsSynchronized, TimeSpan.FromMinutes(10));
        ImmutableHashSet<Operation> known = [.. Online.SelectMany(member => member.Known)];
        foreach (Member member in Online)
            (member.Known, member.HasSynchronized) = (known, true);

        bool IsSynchronized() =>
            Online.All(member => member.Peer.Mesh.Storage.CatchUp == CatchUpState.Compared
                && member.Peer.Disk.HasSameEntries(Online.First().Peer.Disk));
    }

    private void SetClock(Member member)
    {
        member.Peer.ClockSkew = TimeSpan.FromHours(Random.Next(-5, 6));
        member.IsTimely &= member.Peer.ClockSkew == TimeSpan.Zero;
    }

    // The member restarts offline, so that it can write before it synchronizes.
    private static void Restart(Member member, (Action Restore, ImmutableHashSet<Operation> Known)? disk = null)
    {
        member.Peer.Crash();
        disk?.Restore();
        (member.Known, member.HasSynchronized, member.IsTimely) = (disk?.Known ?? member.Known, false, member.Peer.ClockSkew == TimeSpan.Zero);
        member.Peer.StartOffline();
    }

    private void WriteAndLeave(Member member)
    {
        Act(member);
        Call(() => member.Peer.Mesh.Storage.WaitForCopiesAsync(1, TimeSpan.FromMinutes(1)));
        foreach (Member other in Online)
            other.Known = other.Known.Union(member.Known);
        Restart(member, (member.Peer.Disk.Clear, []));
    }

    // Follows docs/networks.md: all members get a new key, each re-encrypts, and the old key is removed.
    private void Rotate()
    {
        Give(_key.Rotate(_scenario.World.Now, Random));
        foreach (Member member in _members)
        {
            Call(() => member.Peer.Mesh.Storage.ReencryptAsync());
            Synchronize();
        }

        ReencryptionResult result = _scenario.World.Runtime.Run(() => _members[0].Peer.Mesh.Storage.ReencryptAsync(), CallTimeout);
        _scenario.Expect(Checker, result is { Rewritten: 0, Left.IsEmpty: true }, $"{result.Left.Length} entries are left after all have re-encrypted");
        Give(_key.WithoutOld(_scenario.World.Now));

        void Give(NetworkKey key)
        {
            _key = key;
            foreach (Member member in _members)
            {
                member.Peer.SetNetworkKey(key);
                member.Backup = null;
                Restart(member);
            }

            ConnectOnly(_members);
        }
    }

    private void Call(Func<Task> call) => _scenario.World.Runtime.Run(
        async () =>
        {
            await call();
            return true;
        },
        CallTimeout);

    private bool Check()
    {
        foreach (Member member in _members)
        {
            string? difference = _scenario.World.Runtime.Run(() => DifferenceAsync(member.Peer.Mesh.Storage, member.Known), CallTimeout);
            _scenario.Expect(Checker, difference is null, $"member {member.Peer.Index} reads {difference}, after: {string.Join("; ", _log)}");
            if (difference is not null)
                return false;
        }

        return true;
    }

    private static async Task<string?> DifferenceAsync(IMeshStorage storage, ImmutableHashSet<Operation> known)
    {
        List<(string Name, IEnumerable<JToken> Read)> registers = [];
        foreach (string name in Documents)
            registers.Add(
                (name, await storage.GetAsync(name) is { } document ? [document.Value, .. document.Conflicts.Select(other => other.Value)] : []));
        ImmutableSortedDictionary<string, JToken> map = await storage.Map(MapName).GetAsync();
        foreach (string field in Fields)
            registers.Add((field, map.TryGetValue(field, out JToken? value) ? [value, .. await storage.Map(MapName).GetConflictsAsync(field)] : []));
        foreach ((string name, IEnumerable<JToken> read) in registers)
        {
            ImmutableArray<Operation> values = DocumentModel.Values(known, name);
            if (Difference(name, read.Select(value => (int)value), values.Select(value => value.Value!.Value)) is { } difference)
                return difference;
            if (DocumentModel.Winner(values) is { } winner && winner.Value != (int)read.First())
                return $"{name} as {read.First()}, but {winner.Value} should win";
        }

        return Difference(
                SetName, (await storage.Set(SetName).GetAsync()).Select(element => (int)element),
                DocumentModel.Additions(known, SetName).Select(addition => addition.Value!.Value).Distinct())
            ?? Difference(
                CounterName, [(int)await storage.Counter(CounterName).GetAsync()],
                [DocumentModel.Additions(known, CounterName).Sum(addition => addition.Value!.Value)]);
    }

    private static string? Difference(string name, IEnumerable<int> read, IEnumerable<int> expected) =>
        (string.Join(',', read.Order()), string.Join(',', expected.Order())) is var (one, other) && one != other
            ? $"{name} as [{one}], but the model expects [{other}]"
            : null;

    private sealed class Member(SimulatedPeer peer)
    {
        public SimulatedPeer Peer => peer;

        /// <summary>The operations that have reached it.</summary>
        public ImmutableHashSet<Operation> Known { get; set; } = [];

        public (Action Restore, ImmutableHashSet<Operation> Known)? Backup { get; set; }

        /// <summary>Whether it has synchronized with another member since it last started.</summary>
        public bool HasSynchronized { get; set; }

        /// <summary>Whether its clock has been correct since it last started.</summary>
        public bool IsTimely { get; set; } = true;
    }
}
