using System.Collections.Immutable;
using PeerPigeon.Protocol;
using PeerPigeon.Transport;

namespace PeerPigeon.Actors.Common;

/// <summary>
/// Tracks a running mesh's preferences and saves them in the background, so that callers never wait for the disk.
/// </summary>
internal sealed class PreferenceWriter
{
    private readonly IPreferenceStore _state;
    private readonly Func<DateTimeOffset> _clock;
    private readonly ImmutableArray<Uri> _hubs;
    private readonly HubUrlTokens _tokens;
    private readonly Lock _gate = new();
    private PeerPreferences _preferences;
    private PeerPreferences _tried;
    private Task _writing = Task.CompletedTask;
    private bool _isWriting;
    private bool _isClosed;

    /// <param name="state">The locked state directory.</param>
    /// <param name="clock">Provides the time at which a network was used.</param>
    /// <param name="hubs">All hubs of the mesh, the preferred one first.</param>
    /// <param name="tokens">Has the tokens that the status leaves out of their URLs, and that the next start needs.</param>
    public PreferenceWriter(IPreferenceStore state, Func<DateTimeOffset> clock, ImmutableArray<Uri> hubs, HubUrlTokens? tokens = null)
    {
        _tokens = tokens ?? new();
        _hubs = hubs;
        _state = state;
        _clock = clock;
        _preferences = state.Preferences;
        _tried = state.Preferences;
    }

    /// <summary>The directory cannot be written. What was not written is tried again at the next change, and at the end.</summary>
    public event Action<Exception>? WriteFailed;

    /// <summary>The current preferences, including unsaved changes.</summary>
    public PeerPreferences Preferences => Volatile.Read(ref _preferences);

    /// <summary>Whether the file has the current choice about fallback.</summary>
    public bool IsFallbackChoiceSaved => _state.Preferences.AllowGlobalFallback == Preferences.AllowGlobalFallback;

    /// <summary>Records the application's choice about fallback.</summary>
    public void OnFallbackChosen(bool allow) => Change(before => before.WithFallback(allow));

    /// <summary>Records the home network that the application has chosen, also while no hub can be reached.</summary>
    public void OnNetworkChosen(NetworkName network) => Change(before => before.WithUse(network, hub: null, _clock()));

    /// <summary>Records how the mesh has started, and that the record file exists. It completes as <see cref="FlushAsync"/> does.</summary>
    /// <param name="named">The home network, if the options name one.</param>
    public Task SaveStartAsync(NetworkName? named, NetworkProtection protection)
    {
        if (!Preferences.HasRecords || Preferences.Protection != protection)
            Change(before => before with { HasRecords = true, Protection = protection });
        if (named is { IsPrivate: false } network && Preferences.Networks.FirstOrDefault()?.Name != network)
            OnNetworkChosen(network);
        return FlushAsync();
    }

    /// <summary>Records the network and hub when the mesh connects. For any of the configured hubs, the preferred one is recorded.</summary>
    public void OnStatus(MeshStatusChanged change)
    {
        Uri? hub = change.Status.SignalingUrl is { } shown ? _tokens.Restore(shown) : null;
        if (change is { Change: MeshStatusChange.Connected } or { Change: MeshStatusChange.Connecting, Status.IsLanOnly: true })
            Change(before => before.WithUse(
                change.Status.OriginalNetworkName, hub is not null && _hubs.Contains(hub) ? _hubs[0] : hub, _clock()));
    }

    /// <summary>Completes when all changes so far have been written, or have failed to be.</summary>
    public Task FlushAsync()
    {
        lock (_gate)
            return _writing;
    }

    /// <summary>Flushes for the last time. Later changes are ignored, because another peer may own the directory by then.</summary>
    public Task CloseAsync()
    {
        lock (_gate)
        {
            // A copy counts as a change, so a write that has failed is repeated.
            if (!_isWriting && !ReferenceEquals(_preferences, _state.Preferences))
                Change(unsaved => unsaved with { });
            _isClosed = true;
            return _writing;
        }
    }

    private void Change(Func<PeerPreferences, PeerPreferences> change)
    {
        lock (_gate)
        {
            if (_isClosed)
                return;
            _preferences = change(_preferences);
            if (_isWriting)
                return;
            _isWriting = true;
            _writing = Task.Factory.StartNew(Write, CancellationToken.None, TaskCreationOptions.DenyChildAttach, _state.Scheduler);
        }
    }

    private void Write()
    {
        while (TryTakeNext(out PeerPreferences next))
        {
            try
            {
                _state.Save(next);
            }
            catch (Exception error) when (error is IOException or UnauthorizedAccessException)
            {
                if (next.AllowGlobalFallback == false && _state.Preferences.AllowGlobalFallback != false)
                    TryDisableFallback();
                WriteFailed?.Invoke(error);
            }
        }
    }

    private void TryDisableFallback()
    {
        try
        {
            _state.DisableFallbackInPlace();
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            // The caller reports the failure of the first attempt.
        }
    }

    private bool TryTakeNext(out PeerPreferences next)
    {
        lock (_gate)
        {
            next = _preferences;
            _isWriting = !ReferenceEquals(next, _tried);
            _tried = next;
            return _isWriting;
        }
    }
}
