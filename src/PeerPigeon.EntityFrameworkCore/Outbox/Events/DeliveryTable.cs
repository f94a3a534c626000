using Microsoft.EntityFrameworkCore;

namespace PeerPigeon.EntityFrameworkCore;

/// <summary>Changes the deliveries of one network, and keeps the state of each event's row in line with them.</summary>
internal sealed class DeliveryTable(OutboxTable table, bool keepsEvents)
{
    public OutboxTable Messages => table;

    public IQueryable<DeliveryRow> Parts => Db.AllRows<DeliveryRow>().AsNoTracking().Where(part => part.Network == table.NetworkHash);

    private DbContext Db => table.Context;

    public IQueryable<DeliveryRow> In(DeliveryState state, string subscriber)
    {
        Guid lane = DeliveryRow.LaneOf(subscriber);
        return Parts.Where(part => part.State == state && part.Lane == lane);
    }

    /// <summary>Changes at most a page of events in one transaction. It deletes the deliveries of a row that is gone.</summary>
    /// <param name="ids">The ids of their rows.</param>
    /// <param name="edit">Changes one. It can be called again.</param>
    /// <param name="cancel">Cancels the statements.</param>
    public Task EditAsync(Guid[] ids, Action<StoredEvent> edit, CancellationToken cancel)
    {
        return ids.Length == 0 ? Task.CompletedTask : Db.InTransactionAsync(ReadAndStoreAsync, cancel);

        async Task ReadAndStoreAsync(CancellationToken token)
        {
            List<RowHead> rows = await table.ReadAsync(ids, token);
            List<DeliveryRow> stored = await Db.AllRows<DeliveryRow>().AsNoTracking().Where(part => ids.Contains(part.RowId)).ToListAsync(token);

            // A row that is missing here may have been moved to another network.
            HashSet<Guid> found = [.. rows.Select(row => row.Id)];
            Guid[] missing = [.. stored.Select(part => part.RowId).Distinct().Except(found)];
            IQueryable<OutboxMessage> all = Db.AllRows<OutboxMessage>();
            if (missing.Length > 0)
                await Db.DeleteAsync(Parts.Where(part => missing.Contains(part.RowId) && !all.Any(row => row.Id == part.RowId)), token);
            await StoreAsync(rows, stored.FindAll(part => found.Contains(part.RowId)), edit, token);
        }
    }

    /// <summary>The same for pending rows that have just been read, and have no deliveries yet.</summary>
    public Task SelectAsync(List<RowHead> rows, Action<StoredEvent> select, CancellationToken cancel) =>
        Db.InTransactionAsync(token => StoreAsync(rows, stored: [], select, token), cancel);

    public Task DeleteAsync(Guid[] ids, CancellationToken cancel) =>
        Db.DeleteAsync(Db.AllRows<DeliveryRow>().Where(part => ids.Contains(part.RowId)), cancel);

    private async Task StoreAsync(List<RowHead> rows, List<DeliveryRow> stored, Action<StoredEvent> edit, CancellationToken cancel)
    {
        ILookup<Guid, DeliveryRow> before = stored.ToLookup(part => part.RowId);
        List<(StoredEvent Event, RowValues Values)> edited = [];
        foreach (RowHead row in rows.Where(row => row.State != OutboxState.Discarding))
        {
            StoredEvent one = new(row, table.NetworkHash, before[row.Id]);
            edit(one);
            (OutboxState state, string? error) = one.Settle();

            // A replay must not delete what was kept while the option was on.
            bool isKept = keepsEvents || before[row.Id].Any(part => part.ReplayId is not null);
            edited.Add((one, new RowValues(row.State, row.IsSelected, state, !one.IsUnheard, Fit<OutboxMessage>(error), isKept)));
        }

        // The rows come first. Their locks make another instance that has also taken the lease wait.
        foreach (IGrouping<RowValues, RowHead> alike in edited.GroupBy(one => one.Values, one => one.Event.Row))
        {
            RowValues values = alike.Key;
            Guid[] changed = [.. alike.Where(row => values.Changes(row)).Select(row => row.Id)];
            if (changed.Length > 0)
                await UpdateRowsAsync(changed, values, cancel);
        }

        await StorePartsAsync([.. edited.SelectMany(one => before[one.Event.Row.Id])], [.. edited.SelectMany(one => one.Event.Parts)], cancel);
    }

    private async Task UpdateRowsAsync(Guid[] ids, RowValues values, CancellationToken cancel)
    {
        bool? wasSelected = values.WasSelected ? true : null;
        IQueryable<OutboxMessage> rows =
            Db.AllRows<OutboxMessage>().Where(row => ids.Contains(row.Id) && row.State == values.Before && row.IsSelected == wasSelected);
        int count = values is { State: OutboxState.Handled, IsKept: false }
            ? await Db.DeleteAsync(rows, cancel)
            : await SetAsync(rows, values, cancel);

        // A row may have been discarded or retried meanwhile, and its request then settles it. But it must not be selected twice.
        if (!values.WasSelected && count < ids.Length)
            throw new SelectionOvertakenException();
    }

    private static Task<int> SetAsync(IQueryable<OutboxMessage> rows, RowValues values, CancellationToken cancel)
    {
        string addressee = values.IsSelected ? StoredAddressee.Selected : StoredAddressee.Subscribers;
        bool? isSelected = values.IsSelected ? true : null;
        bool? isRejected = values.IsSelected ? null : true;
        return rows.ExecuteUpdateAsync(
            set => set.SetProperty(row => row.State, values.State).SetProperty(row => row.Error, values.Error)
                .SetProperty(row => row.Addressee, addressee).SetProperty(row => row.IsSelected, isSelected)
                .SetProperty(row => row.IsRejected, isRejected).SetProperty(row => row.MessageId, (string?)null),
            cancel);
    }

    private async Task StorePartsAsync(DeliveryRow[] before, DeliveryRow[] after, CancellationToken cancel)
    {
        Dictionary<(Guid, Guid), DeliveryRow> former = before.ToDictionary(KeyOf);
        IQueryable<DeliveryRow> all = Db.AllRows<DeliveryRow>();
        foreach (IGrouping<Guid, Guid> lane in before.ExceptBy(after.Select(KeyOf), KeyOf).GroupBy(part => part.Lane, part => part.RowId))
        {
            Guid[] ids = [.. lane];
            await Db.DeleteAsync(all.Where(part => part.Lane == lane.Key && ids.Contains(part.RowId)), cancel);
        }

        IEnumerable<DeliveryRow> changed = after.Where(part => former.GetValueOrDefault(KeyOf(part), part) != part);
        foreach (var alike in changed.GroupBy(part => (former[KeyOf(part)].State, Values: part with { RowId = default, Position = 0 })))
        {
            Guid[] ids = [.. alike.Select(part => part.RowId)];
            (DeliveryState state, DeliveryRow values) = alike.Key;
            string? error = Fit<DeliveryRow>(values.Error);
            await all.Where(part => part.Lane == values.Lane && ids.Contains(part.RowId) && part.State == state).ExecuteUpdateAsync(
                set => set.SetProperty(part => part.Network, values.Network).SetProperty(part => part.State, values.State)
                    .SetProperty(part => part.Retries, values.Retries).SetProperty(part => part.Attempts, values.Attempts)
                    .SetProperty(part => part.IsRejected, values.IsRejected).SetProperty(part => part.Error, error),
                cancel);
        }

        await Db.InsertAllAsync(Array.FindAll(after, part => !former.ContainsKey(KeyOf(part))), cancel);

        static (Guid, Guid) KeyOf(DeliveryRow part) => (part.RowId, part.Lane);
    }

    private string? Fit<TRow>(string? error) => error is null ? null : OutboxColumns.FitError<TRow>(Db, error);

    private sealed record RowValues(OutboxState Before, bool WasSelected, OutboxState State, bool IsSelected, string? Error, bool IsKept)
    {
        public bool Changes(RowHead row) => State != Before || IsSelected != WasSelected || Error != row.Error;
    }
}

/// <summary>Rolls a selection back, because one of its rows has changed since it was read.</summary>
internal sealed class SelectionOvertakenException() : Exception("an event has changed during the selection of its subscribers");
