using Microsoft.EntityFrameworkCore;
using PeerPigeon.Actors;
using PeerPigeon.Protocol;

namespace PeerPigeon.EntityFrameworkCore;

/// <summary>Finds what needs an operator, and reports it as a problem of the peer, so that the admins see it. It is thread-safe.</summary>
internal sealed class OutboxMonitor(PeerPigeonMesh mesh, OutboxEnvironment environment)
{
    private static readonly string?[] WithoutReason =
        [$"{MeshErrors.Rejected}: {Failure.UnknownReason}", $"{MeshErrors.Dead}: {Failure.UnknownReason}"];

    private readonly OverdueRows _overdue = new(mesh, environment);
    private readonly WaitingEvents _events = new(mesh, environment);
    private readonly Lock _gate = new();
    private OutboxReport _ofRows = OutboxReport.Empty;
    private Diagnosis[] _ofTasks = [], _ofPoller = [];

    // An error of the database cannot be saved in a row.
    private volatile Diagnosis? _failure;
    private volatile OutboxReport _latest = OutboxReport.Empty;

    public OutboxReport Latest => _latest;

    public bool IsFailing => _failure is not null;

    /// <param name="error">The failure.</param>
    /// <param name="logEvent">The event that has its details.</param>
    /// <returns>False if it repeats the previous failure.</returns>
    public bool OnFailed(Exception error, int logEvent)
    {
        Diagnosis failure = new($"the outbox cannot send: {error.GetBaseException().Message}", $"see log event {logEvent}");
        bool isNew = failure != _failure;
        _failure = failure;
        lock (_gate)
        {
            _ofTasks = [];
            Publish(_ofRows with { Problems = [failure] });
        }

        return isNew;
    }

    public void OnSucceeded() => _failure = null;

    /// <summary>Takes the problems of this outbox's <see cref="Maintenance"/>.</summary>
    public void OnMaintained(Diagnosis[] problems) => Replace(ref _ofTasks, problems);

    /// <summary>Takes the problems of the <see cref="Maintenance"/> that the rooms of a database share.</summary>
    public void OnPollerMaintained(Diagnosis[] problems) => Replace(ref _ofPoller, problems);

    /// <summary>Replaces a check, for an outbox that is known to have no rows.</summary>
    public void OnEmpty()
    {
        _overdue.Clear();
        Publish(OutboxReport.Empty);
    }

    /// <param name="table">The rows of the home network.</param>
    /// <param name="foreign">The number of rows that were saved for another one.</param>
    /// <param name="refusal">Why the outbox must not use the home network; null if it may.</param>
    /// <param name="cancellationToken">Cancels the queries.</param>
    public async Task<OutboxReport> CheckAsync(OutboxTable table, int foreign, Diagnosis? refusal, CancellationToken cancellationToken)
    {
        IQueryable<OutboxMessage> own = table.Rows.Where(OutboxTable.IsUnfinished);
        var states = await own.GroupBy(row => row.State)
            .Select(rows => new
            {
                State = rows.Key, Count = rows.Count(), WithError = rows.Count(row => row.Error != null),
                Selected = rows.Count(row => row.IsSelected != null),
            })
            .ToListAsync(cancellationToken);
        int total = states.Sum(rows => rows.Count);
        int failed = states.Find(rows => rows.State == OutboxState.Failed)?.Count ?? 0;
        int failing = states.Find(rows => rows.State == OutboxState.Enqueued)?.WithError ?? 0;
        int deferred = states.Find(rows => rows.State == OutboxState.Pending)?.WithError ?? 0;

        List<Diagnosis> problems = [];
        if ((refusal ?? _failure) is { } stopped)
            problems.Add(stopped);
        if (failed > 0)
        {
            string? first = await FirstErrorAsync(OutboxState.Failed);
            problems.Add(new(
                $"{failed} outbox messages have failed (the first: {first})", "see pigeon queue list --state failed, and retry or purge them"));
        }

        if (failing > 0)
        {
            string? first = await FirstErrorAsync(OutboxState.Enqueued);
            problems.Add(new($"{failing} outbox messages keep failing (the first: {first})", "fix their receiver"));
        }

        if (deferred > 0)
            problems.Add(new($"{deferred} outbox messages cannot be enqueued yet (the first: {await FirstErrorAsync(OutboxState.Pending)})"));
        if (foreign > 0)
            problems.Add(new($"{foreign} outbox messages belong to another network", "return there, or discard them"));
        if (total == failed)
            _overdue.Clear();
        else if (await _overdue.CheckAsync(table, cancellationToken) is { } stall)
            problems.Add(stall);
        if (states.Exists(rows => rows is { State: OutboxState.Enqueued, Selected: > 0 }))
            problems.AddRange(await _events.CheckAsync(table, cancellationToken));
        return Publish(new OutboxReport(total, failed, failing, deferred, foreign, [.. problems]));

        Task<string?> FirstErrorAsync(OutboxState state) => own.Where(row => row.State == state && row.Error != null)
            .OrderBy(row => WithoutReason.Contains(row.Error)).ThenBy(row => row.Sequence)
            .Select(row => row.Error).FirstOrDefaultAsync(cancellationToken);
    }

    private void Replace(ref Diagnosis[] known, Diagnosis[] problems)
    {
        lock (_gate)
        {
            if (known.SequenceEqual(problems))
                return;
            known = problems;
            Publish(_ofRows);
        }
    }

    private OutboxReport Publish(OutboxReport ofRows)
    {
        lock (_gate)
        {
            _ofRows = ofRows;
            _latest = ofRows with { Problems = [.. ofRows.Problems, .. _ofTasks, .. _ofPoller] };
            mesh.ReportOutbox(environment.ContextType, _latest.Problems);
            return _latest;
        }
    }
}
