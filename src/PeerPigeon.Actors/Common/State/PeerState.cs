using System.Collections.Immutable;
using System.Security.Cryptography;
using System.Text;
using Newtonsoft.Json;
using Newtonsoft.Json.Linq;
using PeerPigeon.Actors.Common;
using PeerPigeon.Protocol;
using PeerPigeon.Storage;
using PeerPigeon.Transport;

namespace PeerPigeon.Actors;

/// <summary>The state directory that persists a peer's key and preferences. Only one mesh of one process can use it at a time.</summary>
/// <remarks>
/// <c>peer.json</c> = <c>{"version":1,"key":"PKCS#8, base64"}</c> is written once and never again. What changes is in <c>preferences.json</c>
/// (<see cref="PeerPreferences"/>), which may be lost without losing the key. <c>lock</c> is held while the directory is in use; the
/// system releases it when the process ends, however it ends.
/// </remarks>
public sealed class PeerState : IDisposable, IPreferenceStore
{
    internal const string KeyFileName = "peer.json", PreferencesFileName = "preferences.json", LockFileName = "lock";

    private const int KeyVersion = 1;

    private readonly FileStream _lock;
    private readonly string _preferencesFile;

    private PeerState(FileStream @lock, EcdsaPeerKey key, string directory)
    {
        _lock = @lock;
        Key = key;
        _preferencesFile = Path.Combine(directory, PreferencesFileName);
    }

    /// <summary>The peer's key.</summary>
    public EcdsaPeerKey Key { get; }

    /// <summary>The preferences, as read or last written.</summary>
    internal PeerPreferences Preferences { get; private set; } = PeerPreferences.Empty;

    PeerPreferences IPreferenceStore.Preferences => Preferences;

    /// <summary>A warning if a file was damaged or missing when the directory was opened; otherwise null.</summary>
    public string? Warning { get; private set; }

    /// <inheritdoc cref="IPreferenceStore.HasLostPreferences" />
    internal bool HasLostPreferences { get; private set; }

    bool IPreferenceStore.HasLostPreferences => HasLostPreferences;

    TaskScheduler IPreferenceStore.Scheduler => TaskScheduler.Default;

    /// <inheritdoc cref="HasCreatedRecords" />
    internal bool HadRecords { get; private set; }

    private static string AccessRemedy => $"check its permissions: the account '{Environment.UserName}' must be able to change the state directory"
        + (OperatingSystem.IsWindows() ? @" (icacls DIR /grant ""ACCOUNT:(OI)(CI)M"", then icacls DIR\* /reset)" : " and its files");

    /// <summary>Locks the directory, creating it and a key if they do not exist.</summary>
    /// <exception cref="IOException">Another peer has locked it, or it cannot be read or written. The message names the directory and the
    /// remedy.</exception>
    /// <exception cref="UnauthorizedAccessException">The current user lacks permission.</exception>
    /// <exception cref="InvalidDataException">The key file cannot be read; it is left as it is.</exception>
    public static PeerState Open(string directory)
    {
        string full = Path.GetFullPath(directory);
        bool hadLock = File.Exists(Path.Combine(full, LockFileName));
        FileStream lockFile = Lock(full);
        EcdsaPeerKey? key = null;
        try
        {
            bool hadKey = File.Exists(Path.Combine(full, KeyFileName));
            key = LoadOrCreate(Path.Combine(full, KeyFileName));
            var state = new PeerState(lockFile, key, full);
            // Every version saves its preferences before it creates a database. A database alone may have been copied into a new directory.
            bool hasRun = (hadKey || hadLock) && BackupArchive.Databases.Any(name => File.Exists(Path.Combine(full, name)));
            state.LoadPreferences(hadKey, hasRun);
            state.HadRecords = HasCreatedRecords(full, state.Preferences);
            if (!hadKey && state.Preferences.Ids is [var former, ..])
            {
                state.Warning = $"'{Path.Combine(full, KeyFileName)}' was missing, so this peer has a new key, and cannot read the private documents "
                    + $"and durable messages of its former id {former}; to get that id back, restore a backup";
            }

            return state;
        }
        catch
        {
            key?.Dispose();
            lockFile.Dispose();
            throw;
        }
    }

    /// <summary>Ids that are this peer's own besides the one in use: earlier ones, and the key's.</summary>
    internal ImmutableSortedSet<PeerId> FormerIds(PeerId self) => Preferences.FormerIds(self, Key.Id);

    /// <summary>Writes the preferences durably.</summary>
    /// <remarks>Blocks on the disk. If it fails, the file has the earlier content.</remarks>
    internal void Save(PeerPreferences preferences)
    {
        ArgumentNullException.ThrowIfNull(preferences);
        StateFiles.Write(_preferencesFile, preferences.Encode().Span, replace: true);
        Preferences = preferences;
    }

    void IPreferenceStore.Save(PeerPreferences preferences) => Save(preferences);

    /// <inheritdoc />
    public void Dispose()
    {
        Key.Dispose();
        _lock.Dispose();
    }

    void IPreferenceStore.DisableFallbackInPlace()
    {
        PeerPreferences strict = Preferences.WithFallback(allow: false);
        using (FileStream file = new(_preferencesFile, FileMode.Open, FileAccess.Write))
        {
            file.Write(strict.Encode().Span);
            file.SetLength(file.Position);
            file.Flush(flushToDisk: true);
        }

        Preferences = strict;
    }

    /// <summary>Creates and locks a directory, and completes a restore that was interrupted there.</summary>
    internal static FileStream Lock(string directory)
    {
        FileStream lockFile = AcquireLock(directory);
        try
        {
            StateExclusion.AddGitIgnore(directory);
            StateRestore.Finish(directory);
            return lockFile;
        }
        catch
        {
            lockFile.Dispose();
            throw;
        }
    }

    /// <summary>Whether opening a file or a state directory has failed because another peer has locked it.</summary>
    internal static bool IsInUse(IOException error) => error.GetBaseException().HResult is EAgain or EAgainOnMac or SharingViolation;

    /// <summary>Reads the key in a directory, which may be in use.</summary>
    internal static EcdsaPeerKey ReadKey(string directory) => Load(Path.Combine(directory, KeyFileName));

    /// <summary>The id of the key in a directory; null if it has no readable key.</summary>
    internal static PeerId? FindKeyId(string directory)
    {
        try
        {
            using EcdsaPeerKey key = ReadKey(directory);
            return key.Id;
        }
        catch (Exception error) when (error is IOException or InvalidDataException)
        {
            return null;
        }
    }

    /// <summary>The preferences in a directory, which may be in use; null if they are missing or damaged.</summary>
    internal static PeerPreferences? FindPreferences(string directory)
    {
        try
        {
            return PeerPreferences.Decode(StateFiles.Read(Path.Combine(directory, PreferencesFileName)));
        }
        catch (Exception error) when (error is FormatException or IOException)
        {
            return null;
        }
    }

    /// <summary>Whether an earlier run has created the record file.</summary>
    /// <remarks>Versions up to 0.4.0 did not save that, but every mesh creates the record file before the files of its documents.</remarks>
    internal static bool HasCreatedRecords(string directory, PeerPreferences? saved)
    {
        if (saved is { HasRecords: true })
            return true;
        bool hasRun = saved is { Ids.IsEmpty: false };
        IEnumerable<string> laterFiles = BackupArchive.Databases.Append(DiskReserve.PathOf(SqliteDocumentStorage.FileName));
        return hasRun && laterFiles.Any(name => File.Exists(Path.Combine(directory, name)));
    }

    private static FileStream AcquireLock(string directory)
    {
        try
        {
            PrivateFiles.CreateDirectory(directory);
            DirectoryOwner.RefuseLinks(directory, StateExclusion.IsStateEntry);
            FileStream? file = null;
            PrivateFiles.RetryOnWindows(
                () => file = new(Path.Combine(directory, LockFileName), FileMode.OpenOrCreate, FileAccess.ReadWrite, FileShare.None));
            DirectoryOwner.HandOver(file!.SafeFileHandle, file.Name);
            return file;
        }
        catch (UnauthorizedAccessException error)
        {
            throw new UnauthorizedAccessException($"{error.Message.TrimEnd('.')}; {AccessRemedy}", error);
        }
        catch (IOException error) when (IsInUse(error))
        {
            throw new IOException($"state directory '{directory}' is in use by another peer; stop that one or choose another directory", error);
        }
    }

    private const int EAgain = 11;
    private const int EAgainOnMac = 35;
    private const int SharingViolation = unchecked((int)0x8007_0020);

    private void LoadPreferences(bool hadKey, bool hasRun)
    {
        // An earlier start may have set the file aside, and then failed before it saved a new one.
        bool wasSetAside = Directory.GetFiles(Path.GetDirectoryName(_preferencesFile)!, $"{PreferencesFileName}.damaged-*").Length > 0;
        string? damage = null;
        if (wasSetAside)
            damage = "was set aside as damaged";
        else if (hasRun)
            damage = "is missing, although this peer has run before";

        if (File.Exists(_preferencesFile))
        {
            try
            {
                Preferences = PeerPreferences.Decode(StateFiles.Read(_preferencesFile));
                return;
            }
            catch (FormatException error)
            {
                damage = $"cannot be read ({error.Message}), and was moved to '{StateFiles.SetAside(_preferencesFile)}'";
            }
        }

        if (damage is null)
            return;
        Preferences = PeerPreferences.Empty.WithFallback(allow: false);
        HasLostPreferences = true;
        Warning = $"'{_preferencesFile}' {damage}: the saved networks, hubs and fallback choice are lost, "
            + (hadKey ? "but the key is kept; " : $"and so is {KeyFileName}, so this peer has a new id; ")
            + "fallback is disabled until AllowGlobalFallback, SetAllowGlobalFallback or /fallback on enables it";
    }

    private static EcdsaPeerKey LoadOrCreate(string file)
    {
        if (File.Exists(file))
            return Load(file);
        var key = EcdsaPeerKey.Create();
        string text = new JObject { ["version"] = KeyVersion, ["key"] = Convert.ToBase64String(key.Export()) }.ToString(Formatting.None);
        StateFiles.Write(file, Encoding.UTF8.GetBytes(text), replace: false);
        return key;
    }

    private static EcdsaPeerKey Load(string file)
    {
        try
        {
            JObject state = JObject.Parse(Encoding.UTF8.GetString(StateFiles.Read(file)));
            if ((int?)state["version"] is not KeyVersion)
                throw new InvalidDataException(
                    $"'{file}' has version {state["version"]}, this build reads {KeyVersion}; use the build that wrote it or another directory");
            return EcdsaPeerKey.Import(Convert.FromBase64String((string?)state["key"] ?? ""));
        }
        catch (Exception error) when (error is JsonException or FormatException or OverflowException or ArgumentException or CryptographicException)
        {
            throw new InvalidDataException($"'{file}' holds no peer key: {error.Message}; restore it, or move it away to begin with a new id", error);
        }
        catch (UnauthorizedAccessException error)
        {
            throw new IOException($"'{file}' cannot be read: {error.Message.TrimEnd('.')}; {AccessRemedy}", error);
        }
    }
}
