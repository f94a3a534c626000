using Microsoft.AspNetCore.Components.Authorization;
using Microsoft.Extensions.Logging;

namespace PeerPigeon.Dashboard.Rooms;

/// <summary>Asks the application which rooms the user of one page may see. A page navigates without requests, so no middleware could.</summary>
internal sealed partial class RoomPermissions(
    DashboardOptions options, AuthenticationStateProvider users, TimeProvider time, ILogger<RoomPermissions> logger)
{
    // The Rooms tab refreshes every second, and the callback may query a database.
    private static readonly TimeSpan Validity = TimeSpan.FromSeconds(30);

    private readonly Dictionary<string, bool> _answers = new(StringComparer.Ordinal);
    private long _clearedAt = time.GetTimestamp();

    /// <summary>Whether the user may open a room. Call it only on the page's synchronization context.</summary>
    public async Task<bool> AllowsAsync(string room)
    {
        if (time.GetElapsedTime(_clearedAt) >= Validity)
        {
            _answers.Clear();
            _clearedAt = time.GetTimestamp();
        }

        if (!_answers.TryGetValue(room, out bool isAllowed))
        {
            isAllowed = await AskAsync(room);
            _answers[room] = isAllowed;
        }

        return isAllowed;
    }

    private async Task<bool> AskAsync(string room)
    {
        if (options.AuthorizeRoom is not { } authorize)
            return false;
        try
        {
#pragma warning disable BL0013 // The state is read again for each answer, and answers expire.
            AuthenticationState state = await users.GetAuthenticationStateAsync();
#pragma warning restore BL0013
            return await authorize(state.User, room);
        }
        catch (Exception error)
        {
            RoomAuthorizationFailed(error, Uri.EscapeDataString(room));
            return false;
        }
    }

    /// <summary>The callback that authorizes a user for a room has thrown, so the dashboard hides that room.</summary>
    /// <remarks>Check <c>DashboardOptions.AuthorizeRoom</c> and the services that it calls.</remarks>
    [LoggerMessage(2300, LogLevel.Error, "AuthorizeRoom failed for rooms/{Path}; access is refused")]
    private partial void RoomAuthorizationFailed(Exception error, string path);
}
